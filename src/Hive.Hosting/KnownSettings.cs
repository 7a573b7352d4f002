using System.Text;
using System.Threading.Channels;
using Hive.Api.Settings;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>The cluster's settings as a drone last got them. A file keeps them for a start without queens.</summary>
internal sealed class KnownSettings
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(10), RetryAfter = TimeSpan.FromSeconds(2);

    private readonly string _file;
    private readonly ILogger _log;
    private readonly RenewalNews _news;
    private readonly TimeProvider _time;
    private volatile ClusterSettings _current = ClusterSettings.Defaults;
    private readonly Channel<bool> _asked = Channel.CreateBounded<bool>(1);
    private volatile bool _isHeard, _isRefused;
    private string? _writeProblem;

    public KnownSettings(string dataFolder, RenewalNews news, TimeProvider time, ILogger log)
    {
        (_file, _log) = (Path.Combine(dataFolder, "settings.json"), log);
        (_news, _time) = (news, time);
        news.SettingsChanged += Wake;
        try
        {
            if (File.Exists(_file)) Take(SystemFile.ReadBytes(_file));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            log.SettingsNotKept(unreadable.Message);
        }
    }

    /// <summary>The same instance as long as no setting changes.</summary>
    public ClusterSettings Current => _current;

    /// <summary>True once a queen has sent the settings.</summary>
    public bool IsHeard => _isHeard;

    /// <summary>True once a queen has refused the request, as those of an earlier release do.</summary>
    public bool IsRefused => _isRefused;

    /// <summary>Runs until cancelled. While no queen answers, the settings stay as they are.</summary>
    /// <param name="changed">Is called after a property has changed.</param>
    public async Task FollowAsync(KubernetesClient client, Action changed, LoopRun run)
    {
        while (true)
        {
            long? revision = _news.SettingsRevision;
            ApiAnswer answer = await client.GetAsync(SettingsEndpoint.Path, run.Cancellation);
            (bool, bool) before = (_isHeard, _isRefused);
            if (answer.Ok && answer.Body?["chosen"] is { } chosen)
            {
                Keep(Encoding.UTF8.GetBytes(chosen.ToJsonString()), changed);
                _isHeard = true;
            }
            if (answer.Code is 403 or 404) _isRefused = true;
            if (before != (_isHeard, _isRefused)) changed();
            bool isAnswered = answer.Ok || answer.Code is 403 or 404;
            if (_writeProblem is not null) run.Fail(_writeProblem);
            bool isStored = answer.Ok && revision is not null && _writeProblem is null;
            do
            {
                await PauseAsync(isAnswered ? AskEvery : RetryAfter, run);
            }
            while (isStored && _news.SettingsRevision == revision);
        }
    }

    /// <summary>Ends early when a renewal names another revision of the settings.</summary>
    private async Task PauseAsync(TimeSpan pause, LoopRun run)
    {
        await using ITimer timer = _time.CreateTimer(_ => Wake(), null, pause, Timeout.InfiniteTimeSpan);
        await run.IdleAsync(_asked.Reader.ReadAsync(run.Cancellation));
    }

    private void Wake() => _asked.Writer.TryWrite(true);

    private void Keep(byte[] json, Action changed)
    {
        bool isNew = !json.AsSpan().SequenceEqual(_current.ToJson());
        if (isNew)
        {
            Take(json);
            changed();
        }
        if (!isNew && _writeProblem is null) return;
        try
        {
            WholeFiles.Write(_file, json);
            _writeProblem = null;
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            if (_writeProblem is null) _log.SettingsNotKept(unwritable.Message);
            _writeProblem = unwritable.Message;
        }
    }

    private void Take(byte[] json)
    {
        _current = ClusterSettings.Read(json);
        foreach (string problem in _current.Problems) _log.SettingIsWrong(problem);
    }
}
