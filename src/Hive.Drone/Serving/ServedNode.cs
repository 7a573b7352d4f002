using Hive.Drone.Pods;
using Hive.Drone.Shell;

namespace Hive.Drone.Serving;

/// <summary>The parts of a drone that its port serves.</summary>
/// <param name="IsReady">Tells whether the drone can do its work.</param>
internal sealed record ServedNode(
    PodViews Pods, UsageMeter Meter, ProbeFigures Probes, FormerLogs FormerLogs, ImageEndpoints Images, VolumeEndpoints Volumes,
    SuccessorEndpoint Successors, Func<StorageFigures> MeasureStorage, Func<bool> IsReady);
