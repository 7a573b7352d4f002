using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.InteropServices;
using Hive.Control;
using Hive.Control.Controllers;
using Hive.Control.Scheduling;
using Hive.Objects;
using Hive.Store;

namespace Hive.Benchmarks.Scheduling;

/// <summary>
/// Measures what one pod costs, by part: decisions, log entry, store, and the models of a leader and of a
/// follower. Everything runs on one thread without a disk or a network, and only the processor time of this
/// thread counts. So the figures hardly change beside other work.
/// </summary>
internal static partial class SchedulerBudget
{
    private const int WarmUp = 2_000, SetSize = 20;

    private sealed class Part(string name)
    {
        private TimeSpan _time;
        private long _bytes;

        public T Run<T>(Func<T> work)
        {
            (TimeSpan began, long had) = (ProcessorTime(), GC.GetAllocatedBytesForCurrentThread());
            T result = work();
            _time += ProcessorTime() - began;
            _bytes += GC.GetAllocatedBytesForCurrentThread() - had;
            return result;
        }

        public void Reset() => (_time, _bytes) = (TimeSpan.Zero, 0);

        public string Row(int pods) => string.Create(CultureInfo.InvariantCulture,
            $"  {name,-28} {_time.TotalMicroseconds / pods,7:N1} us {_bytes / 1024.0 / pods,7:N1} KiB allocated");

        public static string Sum(IReadOnlyList<Part> parts, int pods) =>
            new Part("on the leader's control loop")
            {
                _time = parts.Aggregate(TimeSpan.Zero, (sum, part) => sum + part._time),
                _bytes = parts.Sum(part => part._bytes),
            }.Row(pods);
    }

    public static int Run(int nodes, int pods)
    {
        Invariant.Check(pods > 2 * WarmUp, "too few pods to measure");
        Measure("resources and taints", nodes, pods, SimulatedCluster.Plain);
        Measure("anti-affinity and spread", nodes, pods, SimulatedCluster.Spread);
        Measure("created by ReplicaSets of 20 pods", nodes, pods / SetSize * SetSize, null);
        return 0;
    }

    private static ReplicaSet Set(int number)
    {
        Pod pod = SimulatedCluster.Plain(number);
        var labels = StringMap.Of(("app", pod.Name));
        var template = new PodTemplateSpec { Metadata = new ObjectMeta { Labels = labels }, Spec = pod.Spec };
        var set = new ReplicaSet
        {
            Metadata = new ObjectMeta { Name = pod.Name, Namespace = "default", Uid = $"set-{number}" },
            Spec = new ReplicaSetSpec { Replicas = SetSize, Selector = new LabelSelector { MatchLabels = labels }, Template = template },
        };
        var owners = ManagedFields.AfterUpdate(KindOf<ReplicaSet>.Definition, null, set, "kubectl", "", default);
        return set with { Metadata = set.Metadata with { ManagedFields = owners } };
    }

    /// <param name="pod">Null: a controller creates the pods.</param>
    private static void Measure(string name, int nodes, int pods, Func<int, Pod>? pod)
    {
        var store = new KeyValueStore();
        var feed = new List<RevisionChanges>();
        ulong index = 0;
        var term = new Term(1);
        var now = new Stamp(new LogTime(TimeSpan.TicksPerSecond), new WallTime(new DateTime(2026, 1, 1, 0, 0, 1, DateTimeKind.Utc).Ticks));
        ApplyResult Apply(ReadOnlyMemory<byte> entry) => store.Apply(new LogIndex(++index), term, now, entry);
        ReadOnlyMemory<byte> Encode(Command command)
        {
            var buffer = new ArrayBufferWriter<byte>(1 << 20);
            CommandCodec.Encode(command, buffer);
            return buffer.WrittenMemory;
        }

        IEnumerable<HiveObject> work = pod is not null
            ? Enumerable.Range(0, pods).Select(pod)
            : [new Namespace { Metadata = new ObjectMeta { Name = "default" } }, .. Enumerable.Range(0, pods / SetSize).Select(Set)];
        IEnumerable<HiveObject> load = [.. Enumerable.Range(0, nodes).Select(SimulatedCluster.Node), .. work];
        foreach (var some in load.Chunk(256))
        {
            var header = new DecisionHeader(term, 0, Revision.Zero, now, 0);
            Apply(Encode(new ControlBatchCommand(header, [new GuardedTransaction([], [.. some.Select(Put)], [])])));
        }
        store.Changed += feed.Add;
        IController[] others = pod is null ? [new ReplicaSetController()] : [];
        ControlNode Member() => new(new ControllerCatalog([new SchedulerController(ControlLimits.Default), .. others]),
            ControlLimits.Default, store.Snapshot, null, new DecodedObjects());
        ControlNode leader = Member(), follower = Member();
        leader.Step(new ControlInput.Rebuilt(store.Snapshot()));
        follower.Step(new ControlInput.Rebuilt(store.Snapshot()));
        leader.Step(new ControlInput.Lead(term, store.Revision, now));

        Part decide = new("decide and encode"), entry = new("log entry"), apply = new("store of a member"),
            own = new("model of the leader"), settle = new("queue of the leader"), other = new("model of a follower");
        Part[] all = [decide, entry, apply, own, settle, other];
        int Bind(int wanted)
        {
            int bound = 0;
            while (bound < wanted)
            {
                var ready = decide.Run(leader.TakeReady);
                foreach (var batch in ready.Propose)
                {
                    var bytes = entry.Run(() => Encode(batch));
                    var applied = apply.Run(() => Apply(bytes));
                    var changes = feed.ToImmutableArray();
                    feed.Clear();
                    own.Run(() => Step(leader, new ControlInput.Applied(changes)));
                    other.Run(() => Step(follower, new ControlInput.Applied(changes)));
                    var outcomes = ((ControlBatchResult)applied.Result!).Outcomes;
                    var result = new BatchResult(term, batch.Header.Sequence, BatchFate.Applied, applied.Revision, outcomes);
                    settle.Run(() => Step(leader, new ControlInput.Decided(result)));
                    bound += changes.SelectMany(revision => revision.Events)
                        .Count(one => one.Previous is not null && one.Kv.Key.Span.StartsWith("/registry/pods/"u8));
                }
                now = new Stamp(now.Log + TimeSpan.FromMilliseconds(5), new WallTime(now.Wall.Ticks + TimeSpan.TicksPerMillisecond * 5));
                leader.Step(new ControlInput.Tick(now));
            }
            return bound;
        }

        // The first pods do not count, because code is compiled meanwhile.
        int before = Bind(WarmUp);
        foreach (var part in all) part.Reset();
        int counted = Bind(pods - before);
        Console.WriteLine($"{name}: one pod costs");
        foreach (var part in all) Console.WriteLine(part.Row(counted));
        Console.WriteLine(Part.Sum([decide, entry, own, settle], counted));
        Console.WriteLine($"  heap of the store and both models: {GC.GetTotalMemory(forceFullCollection: true) >> 20} MiB");
        GC.KeepAlive((leader, follower));
    }

    private static bool Step(ControlNode node, ControlInput input)
    {
        node.Step(input);
        return true;
    }

    private static Operation Put(HiveObject value) => new PutOperation(
        new ObjectKey(KindCatalog.BuiltIn.Of(value).QualifiedResource, value.Namespace, value.Name).ToStoreKey(),
        HiveJson.Write(value));

    private static TimeSpan ProcessorTime()
    {
        const int threadCpuTime = 3;
        if (clock_gettime(threadCpuTime, out var time) != 0) throw new InvalidOperationException("the thread's processor time is not known");
        return TimeSpan.FromSeconds(time.Seconds) + TimeSpan.FromMicroseconds(time.Nanoseconds / 1_000.0);
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Timespec
    {
        public long Seconds, Nanoseconds;
    }

    [LibraryImport("libc")]
    private static partial int clock_gettime(int clock, out Timespec time);
}
