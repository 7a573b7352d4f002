using System.Text.Json;
using Hive.Acme;
using Hive.Features.Acme;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests.Acme;

/// <summary>A store, an authority and a leader around the planner. Secrets and Ingresses have the name <c>NAMESPACE/NAME</c>.</summary>
internal sealed class OrderWorld
{
    private readonly Dictionary<string, OrderMemory> _memory = [];
    private int _keys;

    public DateTimeOffset Now { get; set; } = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public ClusterSettings Settings { get; private set; } = ClusterSettings.Defaults;

    public HostHolds Holds { get; private set; } = HostHolds.None;

    public Dictionary<string, Ingress> Ingresses { get; } = [];

    public Dictionary<string, SecretContent> Secrets { get; private set; } = [];

    public Dictionary<string, CertificateRecord> Records { get; private set; } = [];

    public List<ModelOrder> Orders { get; } = [];

    public HashSet<string> Unreachable { get; } = [];

    public HashSet<string> Rejected { get; } = [];

    public string NamespaceUid { get; set; } = "first";

    public int Writes { get; private set; }

    /// <summary>Asked before and after each write and each call. True replaces the leader there.</summary>
    public Func<bool> Crashes { get; set; } = () => false;

    /// <summary>True loses the answer of the authority, or refuses the write of a Secret.</summary>
    public Func<bool> Fails { get; set; } = () => false;

    public void Set(Setting setting, string? text) => Settings = Settings.With(setting, text);

    public void Ask(string name, params string[] hosts) => Ingresses[name] = new Ingress
    {
        Metadata = new() { Namespace = name.Split('/')[0], Name = name.Split('/')[1] },
        Spec = new() { IngressClassName = HiveIngress.ClassName, Tls = [new() { Hosts = [.. hosts], SecretName = name.Split('/')[1] }] },
    };

    public bool Serves(string name, string host) =>
        Secrets.GetValueOrDefault(name).Certificate is { } one && one.End > Now && one.Covers(host);

    /// <summary>Returns the action that restores the present state.</summary>
    public Action Backup()
    {
        var saved = (Records.ToDictionary(), Secrets.ToDictionary(), Holds);
        return () =>
        {
            (Records, Secrets, Holds) = saved;
            _memory.Clear();
        };
    }

    public void Run(int rounds = 10, double days = 0)
    {
        Now += TimeSpan.FromDays(days);
        for (int round = 0; round < rounds; round++)
        {
            Now += TimeSpan.FromSeconds(3);
            Holds = HostClaims.Next(Holds, Ingresses.Values, Settings, Now);
            var scene = new OrderScene(Now, Settings, "", Holds, Records.Values, () => $"key {++_keys}");
            var wishes = Wish.AllOf(Ingresses.Values, _ => NamespaceUid, false).ToDictionary(wish => $"{wish.Namespace}/{wish.Secret}");
            foreach (string name in wishes.Keys.Union(Records.Keys).ToArray())
            {
                if (!TryStep(scene, name, wishes.GetValueOrDefault(name))) _memory.Clear();
            }
        }
    }

    private bool TryStep(OrderScene scene, string name, Wish? wish)
    {
        CertificateRecord record = Records.GetValueOrDefault(name) ?? new(wish!.Namespace, wish.Secret, wish.NamespaceUid, []);
        OrderMemory memory = _memory.GetValueOrDefault(name) ?? new();
        OrderStep step = OrderPlanner.Next(scene, wish, Secrets.GetValueOrDefault(name), record, memory);
        if (step.Call == OrderCall.Forget) Records.Remove(name);
        else if (!TrySave(name, step.Record)) return false;
        if (step.Call is OrderCall.None or OrderCall.Forget) return true;
        CallResult result = Call(name, step);
        if (result is not (Delivered or Hinted) && Fails()) result = new Failed("no answer", EndsOrder: false);
        record = OrderResults.Apply(scene, wish!, Records[name], result);
        _memory[name] = OrderResults.Remember(memory, record, result, Now);
        return TrySave(name, record) && !Crashes();
    }

    private bool TrySave(string name, CertificateRecord record)
    {
        if (record == Records.GetValueOrDefault(name)) return true;
        if (Crashes()) return false;
        Records[name] = JsonSerializer.Deserialize(AcmeRecords.TextOf(record), AcmeJson.Default.CertificateRecord)!;
        Writes++;
        return !Crashes();
    }

    private CallResult Call(string name, OrderStep step)
    {
        OpenOrder? order = step.Record.Order;
        switch (step.Call)
        {
            case OrderCall.Check:
                return new HostsChecked(step.Hosts, step.Hosts.Where(Unreachable.Contains).ToDictionary(host => host, _ => "unreachable"));
            case OrderCall.Recover when Orders.Find(one => one.Fits(order!)) is { } found:
                return new Placed(found.Url);
            case OrderCall.Place or OrderCall.Recover:
                Orders.Add(new ModelOrder($"order {Orders.Count}", name, order!));
                return new Placed(Orders[^1].Url);
            case OrderCall.Advance:
                return Advance(Orders.Single(one => one.Url == order!.Url), order!);
            case OrderCall.Deliver:
                Assert.False(Secrets.GetValueOrDefault(name).IsForeign);
                if (Fails()) return new Delivered("exceeded quota");
                Secrets[name] = new(false, step.Record.Certificate! with { Obtained = null, Suggested = null });
                return new Delivered(null);
            default:
                return new Hinted(null, null);
        }
    }

    private CallResult Advance(ModelOrder placed, OpenOrder order)
    {
        if (!order.Tokens.Contains(placed.Url)) return new Challenged([placed.Url]);
        if (placed.End is { } end) return end;
        placed.End = order.Hosts.Any(Rejected.Contains) ? new Failed("CAA forbids it", EndsOrder: true) { Hosts = [.. Rejected] }
            : new Issued(new(order.Authority, placed.Url, order.Key, order.Hosts, Now, Now.AddDays(90), "id"));
        return new Pending(null);
    }
}

internal sealed record ModelOrder(string Url, string Secret, OpenOrder Asked)
{
    public CallResult? End { get; set; }

    /// <summary>An authority knows the key only of a finished order.</summary>
    public bool Fits(OpenOrder order) => Asked.Authority == order.Authority && Asked.Hosts.SequenceEqual(order.Hosts)
        && (End is null || (End as Issued)?.Certificate.Key == order.Key);
}
