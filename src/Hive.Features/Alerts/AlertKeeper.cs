using System.Text.Json;
using Hive.Alerts;
using Hive.Diagnoses;
using Hive.Features.Diagnoses;
using Hive.Platform.Loops;
using Hive.Primitives;
using Hive.Queen;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Features.Alerts;

/// <summary>
/// Runs the alerts of one queen. The leader tells the cluster's troubles and keeps their ledger in
/// the store. Any queen tells the loss of the majority, and keeps that ledger in its file.
/// </summary>
internal sealed class AlertKeeper(
    IQueen queen, AlertRecords records, TroubleReports troubles, ClusterSurvey survey, Courier courier, TimeProvider time, ILogger log)
    : IMetricsSource
{
    /// <summary>The pause after an examination is this multiple of its duration, so a large cluster is examined less often.</summary>
    private const int Rest = 20;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1), StorePatience = TimeSpan.FromSeconds(5);

    private readonly long _start = time.GetTimestamp();
    private AlertFile? _file;
    private volatile Desk? _led;

    /// <summary>Null until <see cref="WatchAsync"/> has read it.</summary>
    private volatile Audience? _audience;
    private long _sent, _failed, _examinations;

    private AlertTime Now => new(time.GetUtcNow(), time.GetElapsedTime(_start));

    public void Write(MetricsText text)
    {
        int open = _led?.Book.Ledger.Incidents.Count(one => one.Ended is null) ?? 0;
        text.Gauge("hive_alerts_open", "Troubles that have become alerts and are not over. 0 on followers.", open);
        text.Counter("hive_alert_calls_total", "Calls that receivers have accepted.", Volatile.Read(ref _sent));
        text.Counter("hive_alert_failures_total", "Calls of receivers that have failed.", Volatile.Read(ref _failed));
        text.Counter("hive_alert_examinations_total", "Examinations of the cluster for alerts.", Volatile.Read(ref _examinations));
    }

    /// <summary>The part of every queen. It follows the receivers, and tells them the loss of the majority.</summary>
    public async Task WatchAsync(string path, LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        // A write of the previous run may still wait for the disk, and a second one must not start beside it.
        AlertFile file = _file ??= new AlertFile(path, log);
        var own = new Desk(file.Kept.Own);
        Audience audience = records.AudienceOf(file.Kept.Secret, file.Kept.Silences);
        try
        {
            while (true)
            {
                await run.NextBeatAsync(Tick);
                await CollectAsync(own);
                StoreSnapshot? state = queen.Store.Snapshot();
                // An older state is one of a queen that has just started, unless a majority confirms it, as after a restore.
                if (state.Revision.Value < file.Kept.Revision) state = await ConfirmedAsync(cancellation);
                if (state is not null && file.Follow(state)) audience = records.AudienceOf(state);
                file.Save(own.Book.Ledger);
                _audience = audience;
                if (audience.Receivers.Count == 0) continue;
                await WatchMajorityAsync(own, audience, cancellation);
                // Only a leader with a majority sends heartbeats.
                Send(own, audience with { Receivers = [.. audience.Receivers.Where(one => one.Kind != Receiver.Heartbeat)] }, cancellation);
            }
        }
        finally
        {
            await FinishAsync(Task.WhenAll(own.Sending, file.Writing));
        }
    }

    /// <summary>The part of the leader. It examines the cluster, and tells its troubles.</summary>
    public async Task LeadAsync(Term term, LoopRun run)
    {
        try
        {
            while (true)
            {
                await run.NextBeatAsync(Tick);
                if (_led is { } desk) await CollectAsync(desk);
                if (_audience is not { } audience) continue;
                if (audience.Receivers.Count == 0) await ForgetAsync(term, run.Cancellation);
                else await ServeAsync(term, audience, run.Cancellation);
            }
        }
        finally
        {
            if (_led is { } desk) await FinishAsync(desk.Sending);
            _led = null;
        }
    }

    private async Task FinishAsync(Task rest) =>
        await rest.WaitAsync(StorePatience, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task ServeAsync(Term term, Audience audience, CancellationToken cancellation)
    {
        if (await ConfirmedAsync(cancellation) is not { } state) return;
        Desk desk = _led ??= new Desk(AlertRecords.LedgerOf(state));
        ResumeTestedReceivers(desk, state);
        if (Now.Steady >= desk.NextLook && audience.Receivers.Any(one => one.Kind != Receiver.Heartbeat))
        {
            await ExamineAsync(desk, audience, cancellation);
        }
        // A store that takes no write is a reason for a message, so the messages go out in any case.
        if (desk.Book.Ledger != desk.Stored && await TrySaveAsync(term, state, desk.Book.Ledger, cancellation))
        {
            desk.Stored = desk.Book.Ledger;
        }
        cancellation.ThrowIfCancellationRequested();
        Send(desk, audience, cancellation);
    }

    /// <summary>Any queen removes a failure from the stored ledger when its receiver accepts a test message.</summary>
    private static void ResumeTestedReceivers(Desk desk, StoreSnapshot state)
    {
        if (desk.Stored.Failing.IsEmpty) return;
        Ledger present = AlertRecords.LedgerOf(state);
        foreach (FailingReceiver tested in desk.Stored.Failing.Except(present.Failing))
        {
            desk.Outbox.Resume(tested.Name);
            desk.Stored = desk.Stored with { Failing = present.Failing };
        }
    }

    /// <summary>Without receivers nothing is examined, so the incidents would stay open for ever.</summary>
    private async Task ForgetAsync(Term term, CancellationToken cancellation)
    {
        _led = null;
        StoreSnapshot state = queen.Store.Snapshot();
        if (AlertRecords.LedgerOf(state) is { Incidents.IsEmpty: true, Failing.IsEmpty: true }) return;
        if (records.AudienceOf(state).Receivers.Count == 0) await TrySaveAsync(term, state, Ledger.Empty, cancellation);
    }

    private async Task ExamineAsync(Desk desk, Audience audience, CancellationToken cancellation)
    {
        // A new leader waits for the figures of all machines, because a missing one would look like a recovery.
        ClusterFacts facts = await survey.TakeAsync(desk.NextLook == default ? StorePatience : ClusterSurvey.Glance, cancellation);
        TimeSpan begun = Now.Steady;
        Report report = await Task.Run(() => troubles.OfCluster(new WorkBudget { Cancellation = cancellation }, facts), cancellation);
        Interlocked.Increment(ref _examinations);
        long pause = Math.Clamp(Rest * (Now.Steady - begun).Ticks, AlertLimits.LookEvery.Ticks, AlertLimits.LongestStep.Ticks);
        desk.NextLook = Now.Steady + TimeSpan.FromTicks(pause);
        desk.Book.See(report, audience, Now);
    }

    private async Task WatchMajorityAsync(Desk own, Audience audience, CancellationToken cancellation)
    {
        QueenStatus status = queen.Status;
        if (!status.Leader.IsNone && !queen.Alarm.Stall.IsFault)
        {
            own.Book.See([], _ => true, audience, Now);
            return;
        }
        ClusterFacts facts = await survey.TakeAsync(ClusterSurvey.Glance, cancellation);
        // Of the queens that reach each other, the first speaks. One that is rebuilding may not know the receivers.
        string? self = status.Members.FirstOrDefault(member => member.Id == status.Self)?.Name;
        string? first = facts.Queens.FirstOrDefault(one => one.State is not (QueenFacts.NotAnswering or QueenFacts.Rebuilding))?.Name;
        Alert[] alerts = (first ?? self) == self && Vitals.OfMajority(facts) is { } lost
            ? [new Alert(new Topic("", "cluster/queens"), lost.Rule, lost.Summary, lost.Found, lost.Advice)]
            : [];
        own.Book.See(alerts, _ => facts.NoMajority is null, audience, Now);
    }

    private void Send(Desk desk, Audience audience, CancellationToken cancellation)
    {
        foreach (Message message in desk.Outbox.Take(audience, Now))
        {
            desk.Calls.Add((message, Task.Run(() => courier.SendAsync(message, cancellation), CancellationToken.None)));
        }
    }

    private async Task CollectAsync(Desk desk)
    {
        foreach (var call in desk.Calls.FindAll(call => call.Result.IsCompleted))
        {
            desk.Calls.Remove(call);
            string? problem = await call.Result;
            desk.Outbox.Finish(call.Message, problem, Now);
            Interlocked.Increment(ref problem is null ? ref _sent : ref _failed);
            if (problem is not null) log.AlertNotSent(call.Message.To.Name, problem);
        }
    }

    /// <summary>Returns null if no majority confirms the state in time.</summary>
    private async Task<StoreSnapshot?> ConfirmedAsync(CancellationToken cancellation)
    {
        if (queen.Status.Leader.IsNone) return null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(StorePatience);
        try
        {
            return (await queen.ReadAsync(limit.Token)).Snapshot;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task<bool> TrySaveAsync(Term term, StoreSnapshot state, Ledger ledger, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(StorePatience);
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(ledger, AlertJson.Default.Ledger);
        var saved = await records.InTerm(term).ReplaceAsync(state, AlertRecords.LedgerKey, json, limit.Token);
        return saved.TryGet(out Revision? written, out _) && written is not null;
    }

    private sealed class Desk(Ledger stored)
    {
        public IncidentBook Book { get; } = new(stored);

        public Outbox Outbox => field ??= new Outbox(Book);

        public Ledger Stored { get; set; } = stored;

        public TimeSpan NextLook { get; set; }

        public List<(Message Message, Task<string?> Result)> Calls { get; } = [];

        public Task Sending => Task.WhenAll(Calls.Select(call => call.Result));
    }
}
