using System.Net;
using Hive.Network;
using Hive.Network.Encryption;
using Hive.Objects;
using Hive.Simulation.World;

namespace Hive.Simulation.Encryption;

/// <summary>The choices of one seed for the scenario "encryption". Each simulated second has one event.</summary>
internal sealed record EncryptionPlan(int Nodes, TimeSpan Length) : IPlan
{
    public Faults Faults => Faults.None;
}

/// <summary>
/// Runs one seed: the drone of node 1 keeps its guards with production's <see cref="TunnelApplier"/>, while nodes come
/// and go, its kernel is flushed or refuses changes, and it crashes. Packets are sent after each single change.
/// </summary>
internal sealed class EncryptionRun : IRun
{
    private const int Self = 1, MostNodes = 6;
    private const TunnelParts Guards = TunnelParts.Routes | TunnelParts.Filter;

    private static readonly NodeNames Names = new("sim", NameOf(Self));
    private static readonly IPNetwork ClusterRange = IPNetwork.Parse("10.42.0.0/16");
    private static readonly int ProxyMark = Convert.ToInt32(IngressMark.Text, 16);

    private readonly RunOptions _options;
    private readonly Timeline _timeline = new();
    private readonly SimRandom _random;
    private readonly Trace _trace;
    private readonly EncryptionPlan _plan;
    private readonly SimTunnelKernel _kernel;
    private readonly SortedSet<int> _nodes;

    /// <summary>The nodes as the drone has heard and stored them.</summary>
    private int[] _known;

    /// <summary>The other machines whose addresses both guards must cover. A guard learns of one only in a pass that it takes.</summary>
    private HashSet<int> _guardedMachines = [];

    /// <summary>The guards that another program has damaged, and that the drone has had no chance to repair.</summary>
    private TunnelParts _damaged = Guards;

    private (TunnelApplier Applier, EncryptionState State)? _process;
    private bool _hasPods, _isSettingHeard = true, _hasSettingsFile = true;
    private int _changesUntilCrash = -1;
    private long _packets, _passes, _crashes;

    public EncryptionRun(RunOptions options)
    {
        (_options, _random) = (options, new SimRandom(options.Seed));
        _trace = new Trace(_timeline, options.Trace);
        TimeSpan length = TimeSpan.FromSeconds(_random.Between(50, 300));
        _plan = new EncryptionPlan(_random.Between(2, MostNodes), options.Length ?? length);
        _kernel = new SimTunnelKernel(AfterChange);
        _nodes = [.. Enumerable.Range(1, _plan.Nodes)];
        _known = [.. _nodes];
    }

    public void Go()
    {
        for (TimeSpan at = TimeSpan.Zero; at < _plan.Length; at += TimeSpan.FromSeconds(1)) _timeline.After(at, Inject);
        _timeline.RunUntil(_plan.Length);

        (_kernel.Refusing, _changesUntilCrash) = (TunnelParts.None, -1);
        HearQueens();
        Pass();
        Pass();
        foreach (Packet packet in ListPackets())
        {
            PacketFate fate = PacketWalk.Follow(_kernel, packet);
            bool isOwed = _nodes.Contains(packet.To.GetAddressBytes()[2]);
            Violation.Unless(!isOwed || fate == PacketFate.Encrypted, "tunnel-returns", () => $"{packet} is {fate}");
        }
    }

    public RunResult Result(string? broken, string? detail) => new(
        _options with { Trace = null }, _plan, broken, detail, _trace.Digest, _timeline.Now, _timeline.Steps,
        [("passes", _passes), ("crashes", _crashes), ("packets", _packets)]);

    private static string NameOf(int node) => $"n{node}";

    private static IPAddress AddressOf(int node) => IPAddress.Parse($"192.168.{node}.1");

    private static IPAddress InRangeOf(int node, int last) => IPAddress.Parse($"10.42.{node}.{last}");

    private static TunnelNode Describe(int node) => new(NameOf(node), [AddressOf(node)], [new IPNetwork(InRangeOf(node, 0), 24)],
        new TunnelIdentity($"key {node}", TunnelDevice.FirstPort, AddressOf(node), IsBehindNat: false))
    {
        IsHere = node == Self,
        IsReady = true,
    };

    private void Inject()
    {
        (string Name, Action Act)[] events =
        [
            ("a pass", Pass), ("a pass", Pass), ("a pass", Pass), ("a pass", Pass),
            ("the queens are heard", HearQueens),
            ("a node joins or leaves", ChangeNodes),
            ("the filter is flushed", () => Damage(TunnelParts.Filter, () => _kernel.Filter = null)),
            ("the rules are flushed", () => Damage(TunnelParts.Routes, _kernel.FlushRules)),
            ("the routes are flushed", () => Damage(TunnelParts.Routes, _kernel.FlushRoutes)),
            ("the device is deleted", _kernel.RemoveDevice),
            ("other parts refuse", () => _kernel.Refusing = _random.OneIn(2) ? TunnelParts.None : (TunnelParts)_random.Below(8)),
            ("a crash is due", () => _changesUntilCrash = _random.Below(12)),
            ("the drone is killed", Kill),
            ("the file of settings is lost", () => _hasSettingsFile = false),
            ("the machine boots", Boot),
        ];
        (string name, Action act) = _random.Pick(events);
        _trace.Event(name, Self, (ulong)_kernel.Refusing, (ulong)_damaged);
        act();
        SendPackets();
    }

    /// <summary>Nothing can protect a machine that loses both guards at once.</summary>
    private void Damage(TunnelParts guard, Action flush)
    {
        if ((_damaged | guard) == Guards) return;
        _damaged |= guard;
        flush();
    }

    private void ChangeNodes()
    {
        int node = _random.Between(Self + 1, MostNodes + 1);
        if (!_nodes.Remove(node)) _nodes.Add(node);
    }

    private void HearQueens() => (_known, _isSettingHeard, _hasSettingsFile) = ([.. _nodes], true, true);

    private void Kill() => (_process, _isSettingHeard) = (null, false);

    private void Boot()
    {
        Kill();
        (_hasPods, _damaged, _guardedMachines) = (false, Guards, []);
        (_kernel.Filter, _kernel.Gateway) = (null, null);
        _kernel.RemoveDevice();
        _kernel.FlushRules();
        _kernel.FlushRoutes();
    }

    /// <summary>Follows <see cref="EncryptedNetwork"/>, and starts the drone if it does not run.</summary>
    private void Pass()
    {
        (TunnelApplier applier, EncryptionState state) = _process ??= StartDrone();
        bool wasOn = _options.Mutant != Mutant.LostSettingsEndEncryption;
        bool isWanted = TunnelApplier.IsWanted(setting: _isSettingHeard || _hasSettingsFile, _isSettingHeard, wasOn);
        IPNetwork[] ranges = _options.Mutant == Mutant.OnlyKnownNodesAreGuarded ? [] : [ClusterRange];
        var plan = new TunnelPlan(NameOf(Self), _known.Select(Describe), ranges, reserved: []);
        _guardedMachines.IntersectWith(_known);

        // The twin never waits, so the task has ended.
        Task pass = isWanted
            ? applier.ApplyAsync(_kernel, plan, CancellationToken.None)
            : TunnelApplier.TryAsync(() => applier.RemoveAsync(_kernel));
        if (pass.Exception?.InnerException is SimulatedCrash) return;
        pass.GetAwaiter().GetResult();

        _damaged &= _kernel.Refusing;
        if ((_kernel.Refusing & Guards) == TunnelParts.None) _guardedMachines = [.. _known.Where(node => node != Self)];
        _hasPods |= !state.IsUnguarded || _options.Mutant == Mutant.UnguardedNodeConnectsPods;
        _kernel.Gateway = _hasPods ? InRangeOf(Self, 1) : null;
        _passes++;
    }

    private (TunnelApplier, EncryptionState) StartDrone()
    {
        var state = new EncryptionState();
        var routes = new TunnelRoutes(Names, new Repairs()) { Mutant = Mutations.Of<NetworkMutant>(_options.Mutant) };
        return (new TunnelApplier(routes, state), state);
    }

    private void AfterChange()
    {
        SendPackets();
        if (_changesUntilCrash-- != 0) return;
        _crashes++;
        Kill();
        throw new SimulatedCrash("between two changes of the kernel");
    }

    private void SendPackets()
    {
        if (!_hasPods) return;
        foreach (Packet packet in ListPackets())
        {
            _packets++;
            Violation.Unless(PacketWalk.Follow(_kernel, packet) != PacketFate.Clear, "no-packet-in-the-clear", () => $"{packet}");
        }
    }

    /// <summary>Pods may know the address of a pod on a node of which their drone has not heard.</summary>
    private IEnumerable<Packet> ListPackets()
    {
        IPAddress pod = InRangeOf(Self, 7);
        foreach (int node in _nodes.Where(node => node != Self))
        {
            yield return new Packet(pod, InRangeOf(node, 7));
            yield return new Packet(AddressOf(Self), InRangeOf(node, 7));
        }
        foreach (int node in _guardedMachines)
        {
            yield return new Packet(pod, AddressOf(node));
            yield return new Packet(AddressOf(Self), AddressOf(node), ProxyMark);
        }
    }
}
