using System.Collections.Concurrent;
using System.Threading.Channels;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;
using Hive.Timeline;
using Microsoft.Extensions.Logging;

namespace Hive.Api.History;

/// <summary>
/// Keeps the timeline of a queen in a folder, on a thread of its own. No failure of its disk reaches
/// the queen. It is logged, and what could not be written is a gap.
/// </summary>
public sealed class TimelineKeeper : IMetricsSource, IAsyncDisposable
{
    /// <summary>The name of the timeline's folder in that of a queen.</summary>
    public const string FolderName = "timeline";

    private readonly string _folder;
    private readonly TimeProvider _time;
    private readonly TimelineInbox _inbox;
    private readonly ManualResetEventSlim _wake = new(false, spinCount: 0);
    private readonly ConcurrentQueue<(Action<TimelineWriter>? Work, TaskCompletionSource<bool> Done)> _jobs = new();
    private readonly Channel<TimelineRecord> _crashes;
    private Task _running = Task.CompletedTask;
    private volatile bool _isStopping, _isOpen, _isOff;
    private volatile string? _failure;
    private long _failures, _failedAt;

    /// <param name="cluster">The cluster's name, which a restore keeps. The timeline of another cluster is deleted.</param>
    public TimelineKeeper(string folder, string cluster, ILogger log, TimelineLimits? limits = null, TimeProvider? time = null)
    {
        (_folder, Log, Limits, _time) = (folder, log, limits ?? new TimelineLimits(), time ?? TimeProvider.System);
        _inbox = new TimelineInbox(Limits.WaitingBytes, _wake.Set);
        _crashes = Channel.CreateBounded<TimelineRecord>(
            new BoundedChannelOptions(Limits.WaitingCrashes) { FullMode = BoundedChannelFullMode.DropOldest });
        Store = new TimelineStore(folder, cluster, log);
    }

    /// <summary>The store must have it before it applies its first entry.</summary>
    public IChangeTap Tap => _inbox;

    /// <summary>Why the timeline lacks the newest changes. Null if it works.</summary>
    public string? Problem => _failure is { } failure ? $"this queen cannot keep its timeline: {failure}"
        : _isOff ? "the timeline is turned off; `hive config set keepTimeline 14d` turns it on"
        : _isOpen ? null
        : "this queen is still reading its timeline";

    internal TimelineStore Store { get; }

    internal TimelineLimits Limits { get; }

    internal ILogger Log { get; }

    /// <summary>The crashes whose last lines are yet to be fetched.</summary>
    internal ChannelReader<TimelineRecord> Crashes => _crashes.Reader;

    public void Start(IQueen queen, StorageCodec codec)
    {
        var writer =
            new TimelineWriter(_folder, Store, queen, codec, Limits, _time, Log) { Crashed = crash => _crashes.Writer.TryWrite(crash) };
        _running = Task.Factory.StartNew(() => Run(writer), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>
    /// Waits until all that the store has applied is recorded, and all Secrets have the current key. False
    /// if that fails.
    /// </summary>
    public Task<bool> SettleAsync(TimeSpan timeout, CancellationToken cancellation) => RunAsync(null, timeout, cancellation);

    public void Write(MetricsText text)
    {
        Coverage coverage = Store.Coverage;
        text.Gauge("hive_timeline_bytes", "Size of the timeline's files.", Store.Bytes);
        text.Gauge("hive_timeline_records", "Records in the timeline.", Store.Look(index => index.Count));
        text.Gauge("hive_timeline_gaps", "Stretches of revisions that this queen's timeline lacks.", coverage.Gaps.Count());
        text.Gauge("hive_timeline_oldest_timestamp_seconds", "When the timeline begins; 0 if it is empty.",
            coverage.Oldest?.Since.ToUnixTimeSeconds() ?? 0);
        text.Gauge("hive_timeline_failing", "1 while the timeline cannot be written.", _failure is null ? 0 : 1);
        text.Counter("hive_timeline_failures_total", "Failed attempts to read or write the timeline.", Interlocked.Read(ref _failures));
    }

    /// <summary>Writes what is left. Call it after the queen has stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        _wake.Set();
        try
        {
            await _running.WaitAsync(Limits.DiskTimeout);
            _wake.Dispose();
        }
        catch (TimeoutException)
        {
            Log.TimelineFails(_folder, "the disk does not answer");
        }
    }

    /// <summary>Runs work on the timeline's thread, after the changes that have arrived. False if it fails or takes too long.</summary>
    internal async Task<bool> RunAsync(Action<TimelineWriter>? work, TimeSpan timeout, CancellationToken cancellation)
    {
        if (_isStopping || _jobs.Count >= Limits.WaitingJobs) return false;
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _jobs.Enqueue((work, done));
        _wake.Set();
        try
        {
            return await done.Task.WaitAsync(timeout, cancellation);
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private void Run(TimelineWriter writer)
    {
        bool isLast;
        do
        {
            _wake.Wait(_inbox.IsResting ? Limits.IdlePause : Limits.WriteEvery);
            _wake.Reset();
            isLast = _isStopping;
            Turn(writer);
        }
        while (!isLast);
        if (_isOpen) Attempt(Store.Sync);
    }

    private void Turn(TimelineWriter writer)
    {
        List<(Action<TimelineWriter>? Work, TaskCompletionSource<bool> Done)> jobs = [];
        while (_jobs.TryDequeue(out var job)) jobs.Add(job);
        bool mayRetry = _failure is null || _time.GetElapsedTime(_failedAt) >= Limits.SyncEvery;
        if (!_isOpen && mayRetry && Attempt(Store.Open)) (_isOpen, _failure) = (true, null);
        Arrivals arrivals = _inbox.Take();
        bool works = _isOpen && Attempt(() => Switch(writer)) && (_isOff || Attempt(() => writer.Record(arrivals)));
        if (_isOpen && !_isOff && (mayRetry || works)) works &= Attempt(writer.Maintain);
        if (works && _failure is not null && mayRetry && Attempt(writer.Probe))
        {
            _failure = null;
            Log.TimelineWorks(_folder);
        }
        foreach ((Action<TimelineWriter>? work, TaskCompletionSource<bool> done) in jobs)
        {
            done.SetResult(works && (work is null || (!_isOff && Attempt(() => work(writer)))));
        }
    }

    /// <summary>Follows the setting that turns the timeline off, but not while the log is applied again.</summary>
    private void Switch(TimelineWriter writer)
    {
        bool isOff = !writer.IsOn && (_isOff || writer.IsCurrent());
        if (isOff && !_isOff) Store.Clear();
        (_isOff, _inbox.IsOn) = (isOff, !isOff);
    }

    /// <summary>The edge of the timeline's thread. A failure that goes on is logged once.</summary>
    private bool Attempt(Action work)
    {
        try
        {
            work();
            return true;
        }
        catch (Exception failed)
        {
            Interlocked.Increment(ref _failures);
            bool isExpected = failed is IOException or UnauthorizedAccessException or UnknownFormatException;
            if (_failure is null && isExpected) Log.TimelineFails(_folder, failed.Message);
            if (_failure != failed.Message && !isExpected) Log.TimelineHasBug(failed, _folder);
            (_failure, _failedAt) = (failed.Message, _time.GetTimestamp());
            return false;
        }
    }
}
