using System.Text;
using Hive.Api.Settings;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Microsoft.Extensions.Logging;

namespace Hive.Composition;

/// <summary>The cluster's settings as a drone last got them. A file keeps them for a start without queens.</summary>
internal sealed class KnownSettings
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(10), RetryAfter = TimeSpan.FromSeconds(2);

    private readonly string _file;
    private readonly ILogger _log;
    private volatile ClusterSettings _current = ClusterSettings.Defaults;

    public KnownSettings(string dataFolder, ILogger log)
    {
        (_file, _log) = (Path.Combine(dataFolder, "settings.json"), log);
        try
        {
            if (File.Exists(_file)) Take(File.ReadAllBytes(_file));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            log.SettingsNotKept(unreadable.Message);
        }
    }

    /// <summary>The same instance as long as no setting changes.</summary>
    public ClusterSettings Current => _current;

    /// <summary>Runs until cancelled. While no queen answers, the settings stay as they are.</summary>
    public async Task FollowAsync(KubernetesClient client, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                ApiAnswer answer = await client.GetAsync(SettingsEndpoint.Path, cancellation);
                if (answer.Ok && answer.Body?["chosen"] is { } chosen) Keep(Encoding.UTF8.GetBytes(chosen.ToJsonString()));
                // A queen of an earlier release refuses the request.
                await Task.Delay(answer.Ok || answer.Code == 403 ? AskEvery : RetryAfter, TimeProvider.System, cancellation);
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The drone is stopping.
        }
    }

    private void Keep(byte[] json)
    {
        if (json.AsSpan().SequenceEqual(_current.ToJson())) return;
        Take(json);
        try
        {
            File.WriteAllBytes(_file + ".new", json);
            File.Move(_file + ".new", _file, overwrite: true);
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            _log.SettingsNotKept(unwritable.Message);
        }
    }

    private void Take(byte[] json)
    {
        _current = ClusterSettings.Read(json);
        foreach (string problem in _current.Problems) _log.SettingIsWrong(problem);
    }
}
