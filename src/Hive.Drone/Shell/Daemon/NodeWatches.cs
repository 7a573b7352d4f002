using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>The parts of a drone that watch the use and the health of its machine.</summary>
internal sealed class NodeWatches
{
    private readonly LogLinker _logs;

    public NodeWatches(DroneBase basis, PodParts pods)
    {
        DroneOptions options = basis.Options;
        var paths = new KnownPaths(basis.Runtime);
        Meter = new UsageMeter(pods.Loop, options.Clock);
        var census = new DiskCensus(pods.Volumes, paths, Meter, pods.Images.PushedFolder);
        var spare = new SpareFiles(pods.Loop, pods.Images.Pulled, pods.Images.Recorded, census, basis.Runtime, options.Clock);
        Pressure = new PressureWatch(pods.Loop, Meter, pods.Volumes, spare, census, paths, basis.Runtime, options);
        Health = new HealthWatch(pods.Loop, Pressure, basis.Journal, pods.Sandboxes.Failures, options);
        Sizes = new VolumeSizes(pods.Volumes.Folders, options.Clock);
        Errors = new ErrorWatch(pods.Views, basis.Runtime, pods.Volumes, options.Clock);
        Unsaved = new UnsavedDataWatch(pods.Views, paths, pods.Volumes);
        _logs = new LogLinker(pods.Loop, pods.Figures, paths, options);
    }

    public UsageMeter Meter { get; }
    public PressureWatch Pressure { get; }
    public HealthWatch Health { get; }
    public VolumeSizes Sizes { get; }
    public ErrorWatch Errors { get; }
    public UnsavedDataWatch Unsaved { get; }

    public BackgroundLoop[] Loops =>
    [
        new("usage-meter", Meter.RunAsync),
        new("node-pressure", Pressure.RunAsync) { Deadline = TimeSpan.FromMinutes(10) },
        new("node-health", Health.RunAsync),
        new("log-links", _logs.RunAsync),
        Sizes.Loop,
        Errors.Loop,
        Unsaved.Loop,
    ];
}
