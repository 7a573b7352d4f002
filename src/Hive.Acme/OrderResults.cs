using Hive.Objects;

namespace Hive.Acme;

/// <summary>Applies the result of a call to the record and to the leader's memory.</summary>
public static class OrderResults
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1), Hour = TimeSpan.FromHours(1);

    /// <param name="scene">The scene in which the call began, with the time at which it ended.</param>
    public static CertificateRecord Apply(OrderScene scene, Wish wish, CertificateRecord record, CallResult result)
    {
        CertificateRecord Fail(Failed failed) => WithFailure(record, failed, scene.InputsOf(failed, wish), scene.Now);
        bool isOverdue = scene.Now - record.Order?.Begun > Bounds.LongestOrder;
        return (result, record.Order) switch
        {
            (Placed placed, { } order) => record with { Order = order with { Url = placed.Url } },
            (Challenged open, { } order) => record with { Order = order with { Tokens = open.Tokens } },
            (Pending, _) when isOverdue => Fail(new("the authority has not finished the order within a day", EndsOrder: true)),
            (Issued { Certificate: var got }, { } order) when got.End > scene.Now && order.Hosts.All(got.Covers) =>
                record with { Certificate = got with { Obtained = scene.Now }, Order = null, Failure = Remaining(record, got) },
            (Issued, _) => Fail(new("the authority's certificate has ended or lacks a host", EndsOrder: true)),
            (Hinted { Window: var (start, end) }, _) when start < end && record.Certificate is { } present =>
                record with { Certificate = WithHint(present, start, end) },
            (Failed failed, _) => Fail(failed with { EndsOrder = failed.EndsOrder || isOverdue }),
            _ => record,
        };
    }

    public static OrderMemory Remember(OrderMemory memory, CertificateRecord record, CallResult result, DateTimeOffset now)
    {
        // The longer a state has lasted, the less often it is looked at.
        DateTimeOffset Later(DateTimeOffset? since) => now + Bounds.Clamp((now - (since ?? now)) / 5, Second, 2 * Minute);
        return result switch
        {
            HostsChecked { Problems.Count: 0 } check => memory with { Check = check, CheckAt = now + (5 * Minute) },
            HostsChecked check => memory with { Check = check, CheckAt = Later(record.Status?.Since) + Second },
            Pending { RetryAfter: { } wait } => memory with { PollAt = now + Bounds.Clamp(wait, Second, Hour) },
            Pending => memory with { PollAt = Later(record.Order?.Begun) },
            Delivered { Refusal: null } => memory with { Refusal = null, DeliverAt = now + Second },
            Delivered write => memory with { Refusal = write.Refusal, DeliverAt = Later(record.Status?.Since) },
            Hinted hint => memory with { HintAt = now + Bounds.Clamp(hint.RetryAfter ?? (6 * Hour), Minute, 24 * Hour) },
            Issued => new OrderMemory(),
            _ => memory with { Check = null },
        };
    }

    /// <summary>The pause goes on for refused hosts that the new certificate lacks.</summary>
    private static OrderFailure? Remaining(CertificateRecord record, IssuedCertificate got) =>
        record.Failure?.Last.Hosts?.All(got.Covers) == false ? record.Failure : null;

    /// <summary>Adds the hosts that this order has left out, so that each order within one pause is smaller than the last.</summary>
    private static string[]? RefusedHosts(CertificateRecord record, Failed failed)
    {
        if (record.Order is not { } order || !failed.EndsOrder || failed.RetryAfter is not null) return null;
        string[] named = [.. order.Hosts.Intersect(failed.Hosts ?? [])];
        return named.Length == 0 ? null : [.. named, .. (record.Failure?.Last.Hosts ?? []).Except(order.Hosts)];
    }

    /// <summary>The certificate's digest picks the moment, so renewals spread over the window and every leader picks the same.</summary>
    private static IssuedCertificate WithHint(IssuedCertificate certificate, DateTimeOffset start, DateTimeOffset end)
    {
        if (certificate.Suggested >= start && certificate.Suggested <= end) return certificate;
        double place = Convert.ToInt32(AcmeSecrets.Digest(certificate.Chain)[..4], 16) / 65536.0;
        return certificate with { Suggested = start + ((end - start) * place) };
    }

    private static CertificateRecord WithFailure(CertificateRecord record, Failed failed, string inputs, DateTimeOffset now)
    {
        failed = failed with { Hosts = RefusedHosts(record, failed) };
        int count = (record.Failure?.Count ?? 0) + 1;
        // Doubling from two minutes makes at most five failed orders in an hour.
        (TimeSpan first, TimeSpan longest) = failed.EndsOrder ? (2 * Minute, 8 * Hour) : (2 * Second, 10 * Minute);
        if (record.Certificate is { Obtained: not null } old && old.End > now) longest = Bounds.Clamp(old.Life / 20, first, longest);
        TimeSpan own = Bounds.Min(first * (1 << Math.Min(count - 1, 16)), longest);
        TimeSpan pause = Bounds.Clamp(failed.RetryAfter ?? own, own, Bounds.Week);
        record = record with { Failure = new OrderFailure(failed, count, now, now + pause, inputs) };
        if (!failed.EndsOrder || record.Order is not { } order) return record;
        IEnumerable<OrderCost> costs = record.Costs.Select(cost => cost.At == order.Begun ? cost with { Domains = [] } : cost);
        return record with { Order = null, Costs = [.. costs] };
    }
}
