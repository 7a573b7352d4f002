using Microsoft.Extensions.Logging;

namespace Hive.Drone;

/// <summary>
/// All log messages of a drone. Problems that hinder its work are warnings. Those that stop a part
/// of it are errors.
/// </summary>
internal static partial class LogMessages
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Node {Node} is registered")]
    public static partial void NodeRegistered(this ILogger log, string node);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Node {Node} was deleted while its drone is running, and is registered again. To take this machine out of the cluster, stop its drone first")]
    public static partial void NodeRegisteredAnew(this ILogger log, string node);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Node {Node} cannot be registered: {Problem}")]
    public static partial void NodeNotRegistered(this ILogger log, string node, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Node {Node} gets no new pods, because the queens do not open a session for it: {Problem}")]
    public static partial void NoSession(this ILogger log, string node, string problem);

    [LoggerMessage(Level = LogLevel.Error,
        Message = "Another machine is node {Node}, so this one runs no pods, and keeps their files. If it is a copy, let it join "
            + "with another name. If it is the right one, give its address {Address} to `hive node keep`")]
    public static partial void NameRefused(this ILogger log, string node, string address);

    [LoggerMessage(Level = LogLevel.Error,
        Message = "Node {Node} was removed from the cluster, so this machine runs no pods, and keeps their files. To join again, run "
            + "`hive token create` on a queen, and run the printed line here with this node's --name")]
    public static partial void NodeRemoved(this ILogger log, string node);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "No queen has renewed the session of node {Node} in time. Pods that are not fenced keep running, but it gets no new ones until a queen answers")]
    public static partial void SessionOver(this ILogger log, string node);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot get updates from the queens. This alone stops no pod: {Problem}")]
    public static partial void CannotFollow(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "The queens did not accept the status of {Pods} pods. It will be sent again: {Problem}")]
    public static partial void StatusNotTaken(this ILogger log, int pods, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Pod {Pod} of this node's manifests is running, but the API does not show it: {Problem}")]
    public static partial void MirrorNotShown(this ILogger log, string pod, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Notice}")]
    public static partial void Notice(this ILogger log, string notice);

    [LoggerMessage(Level = LogLevel.Information, Message = "Runtime {Runtime}: {Note}")]
    public static partial void RuntimeNote(this ILogger log, string runtime, string note);

    [LoggerMessage(Level = LogLevel.Information,
        Message = "The folder for log collectors gets symbolic links, because logs such as {File} are on another file system. "
            + "A collector must also mount that place")]
    public static partial void LogsOnOtherDisk(this ILogger log, string file);

    [LoggerMessage(Level = LogLevel.Information, Message = "Device plugins cannot register with this drone: {Problem}")]
    public static partial void NoDevicePlugins(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "CSI drivers cannot register with this drone: {Problem}")]
    public static partial void NoCsiDrivers(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The plugin at {Socket} is not registered: {Problem}")]
    public static partial void CsiDriverRefused(this ILogger log, string socket, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The device plugin for {Resource} is gone: {Problem}")]
    public static partial void DevicePluginLost(this ILogger log, string resource, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "The container runtime answers again")]
    public static partial void RuntimeAnswers(this ILogger log);

    [LoggerMessage(Level = LogLevel.Error, Message = "The container runtime does not answer: {Problem}")]
    public static partial void RuntimeSilent(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Some pods could not be removed at the stop: {Problem}")]
    public static partial void PodsNotRemoved(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Image {Image} cannot be fetched from node {Node}: {Problem}")]
    public static partial void ImageNotFetched(this ILogger log, string image, string node, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "The disk is short of room, so the unused version {Digest} of the pushed image {Image} was removed from this node")]
    public static partial void VersionRemovedForRoom(this ILogger log, string image, string digest);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The transfer of {Path} broke off: {Problem}")]
    public static partial void VolumeTransferBroken(this ILogger log, string path, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "Volume {Volume}: {Step}")]
    public static partial void ReplicaChanges(this ILogger log, string volume, Standby.ReplicaStep step);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Volume {Volume} has a problem: {Problem}")]
    public static partial void ReplicaFails(this ILogger log, string volume, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "The cluster went back, and has lost revision {Revision}. This node follows the queens; see 'hive why'")]
    public static partial void ClusterWentBack(this ILogger log, long revision);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The cluster went back, and no queen takes the report of that yet: {Problem}")]
    public static partial void ForkNotReported(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Path} is damaged. This drone follows the first queen that answers")]
    public static partial void HistoryUnreadable(this ILogger log, string path);

    [LoggerMessage(Level = LogLevel.Warning, Message = "What this drone has seen of the cluster's history cannot be stored: {Problem}")]
    public static partial void HistoryNotStored(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Part} failed")]
    public static partial void PartFailed(this ILogger log, Exception failure, string part);
}
