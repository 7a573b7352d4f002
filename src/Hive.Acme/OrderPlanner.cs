using System.Globalization;
using Hive.Objects;

namespace Hive.Acme;

/// <summary>Decides the next step for one Secret.</summary>
public sealed class OrderPlanner
{
    private static readonly OrderStatus Ordering = new(OrderPhase.Ordering, "Hive is ordering its certificate", "Wait for the authority.");

    private readonly OrderScene _scene;
    private readonly Wish _wish;
    private readonly SecretContent _secret;
    private readonly OrderMemory _memory;
    private CertificateRecord _record;

    private OrderPlanner(OrderScene scene, Wish wish, SecretContent secret, CertificateRecord record, OrderMemory memory) =>
        (_scene, _wish, _secret, _record, _memory) = (scene, wish, secret, record, memory);

    private DateTimeOffset Now => _scene.Now;

    private IssuedCertificate? Valid => _record.Certificate?.End > Now ? _record.Certificate : null;

    private bool IsDue => Valid is not { } valid || valid.Authority != _scene.Authority || Now >= valid.RenewAt;

    /// <summary>True if this cluster has got the certificate from the present authority.</summary>
    private bool IsRenewable => Valid is { Obtained: not null } valid && valid.Authority == _scene.Authority;

    /// <param name="wish">Null if no Ingress asks for the Secret any more.</param>
    public static OrderStep Next(OrderScene scene, Wish? wish, SecretContent secret, CertificateRecord record, OrderMemory memory)
    {
        if (wish is not null && !secret.IsForeign) return new OrderPlanner(scene, wish, secret, record, memory).Plan();
        bool isOfUse = record.Costs.Any(cost => scene.Now - cost.At < Bounds.Week)
            || (record.Certificate is { Obtained: not null } kept && kept.End > scene.Now);
        return new(record with { Status = null, Warning = null }, isOfUse ? OrderCall.None : OrderCall.Forget);
    }

    private OrderStep Plan()
    {
        DropOutdated();
        _record = _record with { Warning = Valid is { } present ? _scene.Budget.WarningOf(present.Hosts) : null };
        if (Valid is { } valid && valid.Chain != _secret.Certificate?.Chain) return Deliver();
        if (IsRenewable && !IsDue && Valid?.HintId is not null && Now >= _memory.HintAt) return new(_record, OrderCall.AskHint);
        if (_record.Order is not { } order) return Consider();
        bool mustWait = _record.Failure is { Last.EndsOrder: false } passing && passing.RetryAt > Now;
        if (mustWait || _memory.PollAt > Now) return Working(OrderCall.None);
        return Working(order.Url is null ? OrderCall.Recover : OrderCall.Advance);
    }

    private void DropOutdated()
    {
        if (_record.NamespaceUid != _wish.NamespaceUid)
        {
            // A new namespace of the same name must not get the keys of the former one. A restored one brings its Secret.
            bool isRestored = _secret.Certificate?.Key == _record.Certificate?.Key;
            _record = _record with { NamespaceUid = _wish.NamespaceUid, Order = null, Certificate = isRestored ? Valid : null };
        }
        bool hasLostHost = Valid is { } valid && valid.Chain != _secret.Certificate?.Chain
            && !valid.Hosts.All(host => _scene.Holds.Allows(host, _wish.Namespace));
        if (hasLostHost || _record.Certificate is null) _record = _record with { Certificate = _secret.Certificate };
        if (_record.Order is { } order && (!MayContinue(order) || HasLostPlace(order))) _record = _record with { Order = null };
        if (_record.Failure is { } failure && failure.Inputs != _scene.InputsOf(failure.Last, _wish))
        {
            _record = _record with { Failure = null };
        }
    }

    /// <summary>An order does not count as open while no Ingress asks for it, so others may have filled the bounds.</summary>
    private bool HasLostPlace(OpenOrder order) => _record.Status is null && _scene.Budget.MustQueue(_wish.Namespace, []) && !order.ByDns;

    private bool MayContinue(OpenOrder order) =>
        order.Authority == _scene.Authority && order.Hosts.All(host => RefusalOf(host) is null && (!order.ByDns || MayUseDns(host)));

    private OrderStep Deliver()
    {
        if (Now >= _memory.DeliverAt) return new(_record, OrderCall.Deliver);
        if (_memory.Refusal is not { } refusal) return new(_record);
        return Report(new(OrderPhase.Failing, $"the certificate is ready, but Secret {_wish.Secret}{OrderStatus.NotWritten}{refusal}",
            "Allow the write. Hive keeps the certificate and tries again."));
    }

    /// <summary>Finds out whether an order is needed and can succeed.</summary>
    private OrderStep Consider()
    {
        (string[] hosts, OrderStatus? leftOut) = ChooseHosts();
        if (!Gains(hosts)) return Report(leftOut);
        if (IsPaused(hosts))
        {
            // The pause is for the refused hosts. The others go on by the rule of the self-check.
            IReadOnlyList<string> refused = _record.Failure!.Last.Hosts ?? hosts;
            if (!MayLeaveOut(hosts, refused)) return Working(OrderCall.None);
            hosts = [.. hosts.Except(refused)];
        }
        string[] called = hosts.All(MayUseDns) ? [] : hosts;
        if (_memory.Check is not { } check || Now >= _memory.CheckAt || !check.Hosts.SequenceEqual(called))
        {
            return Report(_record.Status ?? Ordering, OrderCall.Check) with { Hosts = called };
        }
        if (MayLeaveOut(hosts, [.. check.Problems.Keys])) return Begin([.. hosts.Except(check.Problems.Keys)]);
        return Report(new(OrderPhase.Waiting, check.Problems[hosts.First(check.Problems.ContainsKey)],
            "Point the name at port 80 of the nodes. If only the queens cannot reach it, set acmeSelfCheck to nodes."));
    }

    /// <summary>A failure may be short, so a host keeps its certificate until the last sixth of its life.</summary>
    private bool MayLeaveOut(string[] hosts, IReadOnlyList<string> failing)
    {
        bool losesHost = Valid is { } valid && failing.Any(valid.Covers) && Now < valid.End - (valid.Life / 6);
        return !losesHost && Gains([.. hosts.Except(failing)]);
    }

    /// <summary>The pause after an order with added hosts does not hold up a renewal, unless the authority has asked for it.</summary>
    private bool IsPaused(string[] hosts)
    {
        if (_record.Failure is not { } failure) return false;
        bool isOfAddition = IsRenewable && hosts.All(IsCovered) && failure.At < Valid?.RenewAt;
        bool isAskedFor = failure.Last.RetryAfter is not null && failure.RetryAt > Now && failure.RetryAt < Valid?.End - (Valid?.Life / 6);
        if (isOfAddition && !isAskedFor) _record = _record with { Failure = null };
        return _record.Failure?.RetryAt > Now;
    }

    /// <summary>The hosts of the next order, and the reason if some are left out. Hosts of the present certificate go first.</summary>
    private (string[] Hosts, OrderStatus? LeftOut) ChooseHosts()
    {
        string[] allowed = [.. _wish.Hosts.Where(host => RefusalOf(host) is null).OrderByDescending(IsCovered)];
        string[] kept = [.. allowed.Where(IsCovered)];
        string[] hosts = IsDue && kept.Length > 0 ? kept : allowed;
        bool needsDns = hosts.Any(IsWildcard) && kept.All(MayUseDns);
        hosts = [.. hosts.Where(host => needsDns ? MayUseDns(host) : !IsWildcard(host)).Take(Bounds.CertificateHosts)];
        if (_wish.Hosts.Except(hosts).FirstOrDefault() is not { } left) return (hosts, null);
        string why = hosts.Length == Bounds.CertificateHosts
            ? $"it has {Bounds.CertificateHosts} hosts"
            : "a wildcard needs DNS-01 for all hosts";
        return (hosts, RefusalOf(left) ?? new(OrderPhase.Waiting, $"{left} does not fit into the certificate, because {why}",
            "Give the host another secretName."));
    }

    private OrderStep Begin(string[] reached)
    {
        // Authorities refuse a host beside the wildcard that covers it.
        string[] hosts = [.. reached.Where(host => IsWildcard(host) || !reached.Contains(HostHolds.WildcardOver(host)))];
        bool isRenewal = IsRenewable && hosts.All(IsCovered);
        bool isFirstAttempt = isRenewal && !_record.Costs.Any(cost => cost.At >= Valid?.RenewAt);
        string[] domains = isRenewal ? [] : [.. hosts.Select(OrderBudget.DomainOf).Distinct()];
        if (!isFirstAttempt && _scene.Budget.Refusal(_wish.Namespace, domains) is { } spent) return Report(spent);
        if (_scene.Budget.MustQueue(_wish.Namespace, hosts)) return Working(OrderCall.None);
        var added = new OrderCost(_scene.Authority, Now, domains) { HostSet = OrderCost.HostSetOf(hosts) };
        _record = _record with
        {
            Order = new OpenOrder(_scene.Authority, hosts, hosts.All(MayUseDns), _scene.NewKey(), Now, []),
            Costs = [.. _record.Costs.Where(cost => Now - cost.At < Bounds.Week), added],
        };
        return Working(OrderCall.Place);
    }

    /// <summary>A failure stays in the status during the next attempt, so that its alert does not come and go.</summary>
    private OrderStep Working(OrderCall call)
    {
        if (_record.Failure is not { } failure) return Report(Ordering, call);
        string remedy = failure.Last.Output.Length == 0 ? "Remove the cause."
            : $"lego's output is in Secret {AcmeSecrets.Namespace}/{AcmeSecrets.RecordOf(_wish.Namespace, _wish.Secret)}.";
        string again = failure.RetryAt.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
        string sooner = failure.Last.RetryAfter is null ? OrderStatus.MayRetry : ", as the authority demands.";
        return Report(new(OrderPhase.Failing, failure.Last.Cause, $"{remedy} Hive tries again at {again}{sooner}"), call);
    }

    private OrderStep Report(OrderStatus? status, OrderCall call = OrderCall.None)
    {
        if (status is null) return new(_record with { Status = null }, call);
        bool isServed = _secret.Certificate is { } served && served.End > Now && _wish.Hosts.All(served.Covers);
        return new(_record with { Status = status with { IsServed = isServed, Since = _record.Status?.Since ?? Now } }, call);
    }

    private bool Gains(string[] hosts) => hosts.Any(host => IsDue || !IsCovered(host));

    private bool IsCovered(string host) => Valid?.Covers(host) == true;

    private bool MayUseDns(string host) => _scene.Rights.MayUseDns(host, _wish.Namespace);

    private OrderStatus? RefusalOf(string host) => _scene.Rights.Refusal(host, _wish.Namespace);

    private static bool IsWildcard(string host) => host.StartsWith('*');
}
