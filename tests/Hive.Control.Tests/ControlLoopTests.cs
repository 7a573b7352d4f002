using System.Buffers;
using Hive.Control.Shell;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Tests;

public sealed class ControlLoopTests
{
    /// <summary>A queen that is the only member: proposals are applied at once, in order.</summary>
    private sealed class Host : IControlHost
    {
        private readonly Lock _apply = new();
        private readonly TaskCompletionSource<ControlScope> _scope = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private ulong _index;

        public KeyValueStore Store { get; } = new();

        public Stamp Now
        {
            get
            {
                if (Thread.CurrentThread.Name == "hive-control") IsAsked = true;
                return new(new LogTime(Environment.TickCount64 * TimeSpan.TicksPerMillisecond), new WallTime(DateTime.UtcNow.Ticks));
            }
        }

        /// <summary>True after the loop's first question for the time. It asks in each of its turns.</summary>
        public volatile bool IsAsked;

        /// <summary>True when the loop has noticed the loss of its leadership.</summary>
        public volatile bool WaitsForNextTerm;

        public Term Term { get; private set; } = new(1);
        public int Refusals { get; set; }

        public CancellationTokenSource Lost { get; } = new();

        public Host() => Put(Samples.Namespace("default"), Resources.Namespaces);

        public void Lead() => _scope.TrySetResult(new ControlScope(Term, Apply(ReadOnlyMemory<byte>.Empty).Revision, Lost.Token));

        public void Put(HiveObject value, string resource) => Apply(Encode(new MutateCommand(
            new PutOperation(new ObjectKey(resource, value.Metadata.Namespace, value.Metadata.Name).ToStoreKey(), HiveJson.Write(value)))));

        public ApplyResult Apply(ReadOnlyMemory<byte> entry)
        {
            lock (_apply) return Store.Apply(new LogIndex(++_index), Term, Now, entry);
        }

        public async ValueTask<ControlScope> WaitForLeadershipAsync(CancellationToken cancellation)
        {
            var scope = await _scope.Task.WaitAsync(cancellation);
            WaitsForNextTerm = scope.Lost.IsCancellationRequested;
            if (WaitsForNextTerm) await Task.Delay(Timeout.Infinite, cancellation);
            return scope;
        }

        /// <summary>The member stops by itself, as after an error of its disk.</summary>
        public void Stop() => _scope.TrySetCanceled();

        public void Fail(Exception bug) => _scope.TrySetException(bug);

        public string Metrics { get; set; } = """{"items":[]}""";

        public ValueTask<(int Code, ReadOnlyMemory<byte> Body)> AskAsync(string path, CancellationToken cancellation) =>
            ValueTask.FromResult((200, (ReadOnlyMemory<byte>)System.Text.Encoding.UTF8.GetBytes(Metrics)));

        /// <summary>The names of the threads on which proposals were made and answered.</summary>
        public System.Collections.Concurrent.ConcurrentDictionary<string, bool> Threads { get; } = new();

        /// <summary>Called on the thread that proposes.</summary>
        public Action Proposing { get; set; } = () => { };

        public async ValueTask<ControlProposal> ProposeAsync(ControlBatchCommand batch, CancellationToken cancellation)
        {
            Threads[Thread.CurrentThread.Name ?? ""] = true;
            Proposing();
            await Task.Yield();
            Threads[Thread.CurrentThread.Name ?? ""] = true;
            if (Refusals-- > 0) return new ControlProposal(BatchFate.NotProposed, null);
            return new ControlProposal(BatchFate.Applied, Apply(Encode(batch)));
        }

        public Func<PlanReview, ControlInput.Reviewed> Webhooks { get; set; } = review => review.Unchanged;

        public ValueTask<ControlInput.Reviewed> ReviewAsync(PlanReview review, CancellationToken cancellation) =>
            ValueTask.FromResult(Webhooks(review));

        private static byte[] Encode(Command command)
        {
            var buffer = new ArrayBufferWriter<byte>();
            CommandCodec.Encode(command, buffer);
            return buffer.WrittenSpan.ToArray();
        }

        public int Count(string resource) => Store.Snapshot()
            .Scan(System.Text.Encoding.UTF8.GetBytes(RegistryKeys.Prefix(resource)),
                System.Text.Encoding.UTF8.GetBytes(RegistryKeys.Prefix(resource) + "~")).Count();
    }

    private static ReplicaSet Set(string name, int replicas) =>
        Samples.ReplicaSet(name, replicas) is var set ? set
            with
        { Metadata = set.Metadata with { Uid = "uid-" + name, Generation = 1 } } : set;

    /// <summary>Otherwise the queen's apply thread would fail, and the queen would stop as in a crash.</summary>
    [Fact]
    public void Change_that_is_published_while_the_loop_ends_does_no_harm()
    {
        var host = new Host();
        ControlLoop? loop = null;
        bool hadEnded = false;
        // Called before the loop's own handler.
        host.Store.Changed += _ => hadEnded = Task.Run(() => loop!.DisposeAsync().AsTask()).Wait(Poll.Limit);
        loop = new ControlLoop(host, StandardControllers.Create(ControlLimits.Default), ControlLimits.Default, null);
        loop.Start();
        host.Put(Samples.Namespace("late"), Resources.Namespaces);
        Assert.True(hadEnded, "the loop had not ended when its handler got the change");
        Assert.False(loop.Completion.IsFaulted, $"{loop.Completion.Exception}");
    }

    [Fact]
    public async Task Review_that_fails_is_a_refusal_and_does_not_end_the_control_plane()
    {
        var host = new Host { Webhooks = _ => throw new UriFormatException("the webhook has no valid address") };
        var rule = new RuleWithOperations { Operations = ["CREATE"], ApiGroups = [""], ApiVersions = ["v1"], Resources = ["pods"] };
        var hook = new ValidatingWebhook
        {
            Name = "hook.example.com",
            Rules = [rule],
            SideEffects = SideEffectClass.None,
            AdmissionReviewVersions = ["v1"],
        };
        host.Put(new ValidatingWebhookConfiguration { Metadata = new ObjectMeta { Name = "hook", Uid = "uid-hook" }, Webhooks = [hook] },
            Resources.Of<ValidatingWebhookConfiguration>());
        host.Put(Set("web", 1), Resources.ReplicaSets);
        await using var loop = new ControlLoop(host, StandardControllers.Create(ControlLimits.Default),
            ControlLimits.Default, observer: null);
        loop.Start();
        host.Lead();
        await Poll.UntilAsync(() => loop.Completion.IsCompleted || host.Count(Resources.Events) > 0, "an event");
        Assert.False(loop.Completion.IsCompleted);
        Assert.Equal(0, host.Count(Resources.Pods));
    }

    [Fact]
    public async Task Leader_handles_objects_from_before_and_after_its_election()
    {
        var host = new Host { Refusals = 2 };
        host.Put(Set("before", 2), Resources.ReplicaSets);
        await using var loop = new ControlLoop(host, StandardControllers.Create(ControlLimits.Default),
            ControlLimits.Default, observer: null);
        loop.Start();
        Assert.Equal(0, host.Count(Resources.Pods));
        host.Lead();
        await Poll.UntilAsync(() => host.Count(Resources.Pods) == 2, "two pods");
        host.Put(Set("later", 3), Resources.ReplicaSets);
        await Poll.UntilAsync(() => host.Count(Resources.Pods) == 5, "five pods");
        Assert.False(loop.Completion.IsCompleted);
    }

    [Fact]
    public async Task Decisions_do_not_wait_for_the_thread_pool_that_serves_clients()
    {
        var host = new Host { Refusals = 1 };
        host.Put(Set("web", 2), Resources.ReplicaSets);
        await using var loop = new ControlLoop(host, StandardControllers.Create(ControlLimits.Default),
            ControlLimits.Default, observer: null);
        loop.Start();
        host.Lead();
        await Poll.UntilAsync(() => host.Count(Resources.Pods) == 2, "two pods");
        Assert.Equal(["hive-control"], host.Threads.Keys);
    }

    /// <summary>The member reports why it stopped. A second reason would hide the first.</summary>
    [Fact]
    public async Task Member_that_stops_by_itself_is_no_failure_of_the_control_plane()
    {
        var host = new Host();
        host.Stop();
        host.IsAsked = false;
        var loop = new ControlLoop(host, StandardControllers.Create(ControlLimits.Default), ControlLimits.Default, observer: null);
        loop.Start();
        await Poll.UntilAsync(() => loop.Completion.IsCompleted || host.IsAsked, "a turn of the loop");
        Assert.False(loop.Completion.IsCompleted);
        await loop.DisposeAsync();
        Assert.True(loop.Completion.IsCanceled);
    }

    [Fact]
    public async Task Control_plane_that_has_failed_does_not_prevent_an_orderly_stop()
    {
        var host = new Host();
        host.Fail(new InvalidOperationException("a bug"));
        var loop = new ControlLoop(host, StandardControllers.Create(ControlLimits.Default), ControlLimits.Default, observer: null);
        loop.Start();
        await Assert.ThrowsAsync<InvalidOperationException>(() => loop.Completion);
        await loop.DisposeAsync();
    }

    /// <summary>A proposal may run the consensus of the queen, which then starts work of its own. The queen waits for its end.</summary>
    [Fact]
    public async Task Work_that_began_in_a_proposal_continues_after_the_end_of_the_loop()
    {
        var host = new Host();
        var farewell = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task? work = null;
        host.Proposing = () => work ??= WorkAsync();
        async Task WorkAsync() => await farewell.Task;
        host.Put(Set("web", 1), Resources.ReplicaSets);
        var loop = new ControlLoop(host, StandardControllers.Create(ControlLimits.Default), ControlLimits.Default, observer: null);
        loop.Start();
        host.Lead();
        await Poll.UntilAsync(() => Volatile.Read(ref work) is not null, "the start of the work");
        await loop.DisposeAsync();

        farewell.SetResult();

        await work!.WaitAsync(Poll.Limit);
    }

    [Fact]
    public async Task Feed_that_overflows_is_replaced_by_a_snapshot()
    {
        var host = new Host();
        await using var loop = new ControlLoop(host, new ControllerCatalog(new Controllers.ReplicaSetController()), ControlLimits.Default
            with
        { FeedRevisions = 4 }, observer: null);
        loop.Start();
        host.Lead();
        for (int i = 0; i < 200; i++) host.Put(Set($"set{i:000}", 1), Resources.ReplicaSets);
        await Poll.UntilAsync(() => host.Count(Resources.Pods) == 200, "200 pods");
    }

    [Fact]
    public async Task Loop_stops_when_leadership_is_lost()
    {
        var host = new Host();
        await using var loop = new ControlLoop(host, new ControllerCatalog(new Controllers.ReplicaSetController()),
            ControlLimits.Default, observer: null);
        loop.Start();
        host.Lead();
        host.Put(Set("a", 1), Resources.ReplicaSets);
        await Poll.UntilAsync(() => host.Count(Resources.Pods) == 1, "one pod");
        await host.Lost.CancelAsync();
        await Poll.UntilAsync(() => host.WaitsForNextTerm, "the end of the term");
        int proposals = 0;
        host.Proposing = () => Interlocked.Increment(ref proposals);
        for (int change = 0; change < 10; change++)
        {
            host.IsAsked = false;
            host.Put(Set($"b{change}", 1), Resources.ReplicaSets);
            await Poll.UntilAsync(() => host.IsAsked, "a turn of the loop");
        }
        Assert.Equal((0, 1), (proposals, host.Count(Resources.Pods)));
        Assert.False(loop.Completion.IsCompleted);
    }

    [Fact]
    public async Task Ping_is_answered_only_between_two_turns()
    {
        var host = new Host();
        await using var loop = new ControlLoop(host, new ControllerCatalog(new Controllers.ReplicaSetController()),
            ControlLimits.Default, observer: null);
        loop.Start();
        var duringTurn = new TaskCompletionSource<(Task Ping, bool WasAnswered)>(TaskCreationOptions.RunContinuationsAsynchronously);
        host.Proposing = () =>
        {
            Task sent = loop.PingAsync();
            duringTurn.TrySetResult((sent, sent.IsCompleted));
        };
        host.Lead();
        host.Put(Set("a", 1), Resources.ReplicaSets);

        (Task ping, bool wasAnswered) = await duringTurn.Task.WaitAsync(Poll.Limit);

        Assert.False(wasAnswered);
        await ping.WaitAsync(Poll.Limit);
    }
}
