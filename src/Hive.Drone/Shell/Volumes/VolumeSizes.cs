using Hive.Platform;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>Measures the folders of local volumes for the drone's report.</summary>
internal sealed class VolumeSizes(ClaimFolders folders, TimeProvider clock) : IMetricsSource
{
    /// <summary>Bounds the size of the report.</summary>
    private const int MostFolders = 300;

    /// <summary>A folder rests this many times as long as its last measurement took. That bounds the load of large folders.</summary>
    private const int RestFactor = 1000;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30), LongestRest = TimeSpan.FromHours(6);

    private volatile Dictionary<string, Measurement> _known = [];

    public BackgroundLoop Loop => new("volume-sizes", RunAsync) { Deadline = LongestRest };

    public MemberReport AddTo(MemberReport report)
    {
        var largest = _known.OrderByDescending(folder => folder.Value.Bytes).Take(MostFolders);
        return report with { Volumes = largest.ToDictionary(folder => folder.Key, folder => folder.Value.Bytes) };
    }

    public void Write(MetricsText text)
    {
        const string Name = "hive_volume_used_bytes";
        text.Family(Name, "gauge", "Space that the folder of a local volume takes.");
        foreach ((string folder, Measurement last) in _known) text.Sample(Name, $"volume={MetricsText.Quoted(folder)}", last.Bytes);
    }

    private async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            _known = await LongWork.RunAsync(() => folders.Names().ToDictionary(name => name, Measure)).WaitAsync(run.Cancellation);
            await run.NextBeatAsync(Period);
        }
    }

    private Measurement Measure(string name)
    {
        if (_known.TryGetValue(name, out Measurement? last) && clock.GetElapsedTime(last.Began) < last.Rest) return last;
        long began = clock.GetTimestamp();
        // With the dot, a folder that the user has made a link is measured too.
        long bytes = DiskCalls.UseOf(folders.FolderOf(name) + "/.").Bytes;
        bytes = Math.Max(bytes, folders.Standby?.ChargedBytesOf(name) ?? 0);
        TimeSpan rest = clock.GetElapsedTime(began) * RestFactor;
        return new Measurement(bytes, began, rest < LongestRest ? rest : LongestRest);
    }

    private sealed record Measurement(long Bytes, long Began, TimeSpan Rest);
}
