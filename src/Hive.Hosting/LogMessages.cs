using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>All log messages of the hosts.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "the cluster's settings cannot be kept for a start without queens: {Problem}")]
    public static partial void SettingsNotKept(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}; `hive config set` corrects it")]
    public static partial void SettingIsWrong(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "The Kubernetes API of {Member} is announced at {Address}")]
    public static partial void ApiAnnounced(this ILogger log, string member, string address);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "{Member} cannot connect to its own addresses {Etcd} or {Api}, so clients may have the same problem: {Problem}")]
    public static partial void CannotCallItself(this ILogger log, string member, string etcd, string api, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "This process runs without the server garbage collector (its runtimeconfig.json lacks System.GC.Server): with a large store, clients will see long delays")]
    public static partial void NotSetUpToServe(this ILogger log);

    [LoggerMessage(Level = LogLevel.Information, Message = "Controllers and scheduler started in term {Term} at revision {Revision}")]
    public static partial void ControlStarted(this ILogger log, ulong term, long revision);

    [LoggerMessage(Level = LogLevel.Information, Message = "Controllers and scheduler stopped with term {Term}")]
    public static partial void ControlEnded(this ILogger log, ulong term);

    [LoggerMessage(Level = LogLevel.Error,
        Message = "{Controller} failed on {Resource} {Namespace}/{Name}, which is a bug. It will try again")]
    public static partial void ReconcileFailed(
        this ILogger log, Exception failure, string controller, string resource, string @namespace, string name);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}")]
    public static partial void CertificateNotRenewed(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The addresses of the queens cannot be kept for this drone's next start: {Problem}")]
    public static partial void QueensNotKept(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "kubeconfig and client.json cannot be brought up to date with the queens: {Problem}")]
    public static partial void ClientFilesNotWritten(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "This machine answers for the API address {Address} now")]
    public static partial void ApiAddressTaken(this ILogger log, System.Net.IPAddress address);

    [LoggerMessage(Level = LogLevel.Information, Message = "This machine no longer answers for the API address {Address}")]
    public static partial void ApiAddressReleased(this ILogger log, System.Net.IPAddress address);

    [LoggerMessage(Level = LogLevel.Error, Message = "The API address {Address} cannot be taken or released: {Problem}")]
    public static partial void ApiAddressStuck(this ILogger log, System.Net.IPAddress address, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Member} has got a new certificate, because {Problem}")]
    public static partial void CertificateReplaced(this ILogger log, string member, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Clients may refuse {Member}, because {Problem}: {Remedy}")]
    public static partial void CertificateOutdated(this ILogger log, string member, string problem, string remedy);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Member} serves a new certificate. Its names from the settings: {Names}")]
    public static partial void CertificateRenamed(this ILogger log, string member, string names);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} is member {Member} of cluster {Cluster}, and listens on {Urls}")]
    public static partial void ServesAsEtcd(this ILogger log, string name, string member, string cluster, string urls);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "--force-new-cluster has removed the members [{Removed}]; empty their data folders before they start again. "
            + "This member had revision {Revision}, and goes on above {GoesOnAt}")]
    public static partial void ForcedNewCluster(this ILogger log, string removed, long revision, long goesOnAt);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Waiting for the cluster to call on {Address}. It does so after `etcdctl member add`, if its members run Hive")]
    public static partial void WaitsForInvitation(this ILogger log, System.Net.IPEndPoint address);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}")]
    public static partial void EtcdWarning(this ILogger log, string problem);

    [LoggerMessage(EventId = 0, Message = "{Line}")]
    public static partial void LineOfQueen(this ILogger log, LogLevel level, string line);

    [LoggerMessage(Level = LogLevel.Information, Message = "Stopped")]
    public static partial void Stopped(this ILogger log);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Reason}")]
    public static partial void LeftCluster(this ILogger log, string reason);

    [LoggerMessage(Level = LogLevel.Critical, Message = "{Member} cannot continue and stops: {Reason}")]
    public static partial void CannotGoOn(this ILogger log, Exception failure, string member, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "this machine cannot take part in the upgrade: {Reason}")]
    public static partial void UpgradeNotCalled(this ILogger log, string reason);

    [LoggerMessage(Message = "the background work {Loop} has failed: {Problem}")]
    public static partial void LoopFailed(this ILogger log, LogLevel level, Exception? failure, string loop, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "the background work {Loop} no longer fails")]
    public static partial void LoopRecovered(this ILogger log, string loop);
}
