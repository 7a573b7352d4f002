using System.Net;
using Hive.Configuration;
using Hive.Etcd;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Queen.Peers;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting.AsEtcd;

/// <summary>Runs a store that etcd's flags describe.</summary>
internal static class EtcdMemberHost
{
    /// <summary>Maximum number of different reasons that are logged while a new member waits for its cluster.</summary>
    private const int ReasonsTold = 16;

    /// <returns>The exit code.</returns>
    /// <exception cref="UsageException">The member cannot start.</exception>
    public static async Task<int> RunAsync(EtcdFlags flags, Action<string> warn, Lifetime lifetime)
    {
        using ILoggerFactory loggers = Logs.Create(EtcdSettings.Level(flags), Logs.Text);
        ILogger log = loggers.CreateLogger("etcd");
        (string name, string dataDir) = (flags["name"], EtcdSettings.DataDir(flags));
        string folder = MemberIdentity.FolderIn(dataDir);
        // Every flag is checked before the folder gets an identity, so that a corrected flag still has its effect.
        var tls = new EtcdTls(flags, dataDir, log.EtcdWarning);
        EtcdUrl peer = EtcdSettings.PeerUrl(flags);
        (IPEndPoint listen, ForeignTls? peerTls) = (peer.ToListenOn(), tls.ForPeers(peer));
        (Func<QueenOptions, QueenOptions> member, Retention history) = (EtcdSettings.Member(flags), EtcdSettings.History(flags));
        EtcdServerOptions server = EtcdSettings.Server(flags, tls) with { Loggers = loggers, MetricsSources = [new ProcessFigures()] };
        // Not in the log, because a log level must not hide them.
        foreach (string warning in flags.Warnings) warn(warning);
        MemberIdentity? known = MemberIdentity.Load(folder), founded = known is null ? Found(flags, dataDir, peer) : null;
        if (known is not null) new EtcdFolder(dataDir, warn).CheckStart(known.EtcdRevision);

        await using var store = new StoreHost(folder, log, LoopLog.NewSupervisor(log));
        string[] addresses = [$"{listen}", .. server.Listen.Select(endpoint => $"{endpoint.Address}")];
        await ListenAddresses.WaitUntilFreeAsync(name, addresses, "the flags", ListenAddresses.Timeout, lifetime.Stop);
        MemberIdentity identity = known ?? founded ?? await JoinAsync(listen, peerTls, log, lifetime.Stop);
        if (known is null) identity.Save(folder);
        if (identity.Founders.FirstOrDefault(one => one.Id == identity.Member) is { } self && self.Name != name)
        {
            throw new UsageException($"{folder} belongs to the member {self.Name}, and --name is {name}");
        }
        if (identity.FirstRevision is { } first) new ServedRevisions(dataDir).Note(first);
        try
        {
            QueenOptions options = member(identity.ToOptions(folder)) with { PeerListen = listen, Tls = peerTls };
            var forced = new ForcedCluster(folder);
            string? advertised = flags.Has("initial-advertise-peer-urls") ? flags["initial-advertise-peer-urls"] : null;
            // As in etcd, the flag has no effect on a first start.
            if (known is not null && flags.IsOn("force-new-cluster")) forced.Recover(options, advertised, log);
            else forced.End();
            await store.StartAsync(options, server, lifetime.Stop);
        }
        catch (QueenDismissedException dismissed)
        {
            return Serving.Leave(name, dismissed, loggers);
        }
        catch (QueenStartException refused)
        {
            throw new UsageException($"{name} cannot start: {refused.Message}");
        }
        log.ServesAsEtcd(name, identity.Member, identity.Cluster, flags["listen-client-urls"]);
        return await ServeAsync(name, store, history, lifetime, loggers);
    }

    private static async Task<int> ServeAsync(string name, StoreHost store, Retention history, Lifetime lifetime, ILoggerFactory loggers)
    {
        await using LoopGroup keeper = store.Loops.Start(RetentionKeeper.Loop(store.Queen, history));
        if (ServiceManager.Waits)
        {
            await Task.WhenAny(store.Failure.Task, store.CatchUpAsync(Serving.CatchUpTimeout, lifetime.Stop));
        }
        return await Serving.UntilStoppedAsync(name, store.Failure.Task, lifetime, loggers);
    }

    /// <summary>The identity for a first start. Null if the member joins a cluster that runs.</summary>
    private static MemberIdentity? Found(EtcdFlags flags, string dataDir, EtcdUrl peer)
    {
        // The files of etcd's members differ by their last writes, so each member must not import its own.
        if (Directory.Exists(Path.Combine(dataDir, "member")))
        {
            throw new UsageException($"{dataDir} holds etcd's data, and none of Hive. Save one snapshot with `etcdctl snapshot save FILE`, "
                + $"stop all members, and run on each: {ShellCommand.Of($"hive snapshot restore FILE {RestoreOptions(flags, dataDir)}")}");
        }
        if (EtcdSettings.Joins(flags)) return null;
        MemberIdentity identity = Founding.Of(flags);
        if (identity.Founders.Count > 1 && identity.Founders[0].Peer.StartsWith("https", StringComparison.Ordinal) != peer.IsTls)
        {
            throw flags.Wrong("listen-peer-urls", "--initial-cluster has the other scheme; use http in both, or https");
        }
        return identity;
    }

    private static ShellCommand RestoreOptions(EtcdFlags flags, string dataDir) => EtcdFlagTable.OfRestore.Where(flags.Has)
        .Where(flag => flag != "data-dir")
        .Aggregate(ShellCommand.Of($"--data-dir {dataDir}"), (before, flag) => ShellCommand.Of($"{before} --{flag} {flags[flag]}"));

    private static async Task<MemberIdentity> JoinAsync(IPEndPoint listen, ForeignTls? tls, ILogger log, CancellationToken cancellation)
    {
        log.WaitsForInvitation(listen);
        var told = new HashSet<string>(StringComparer.Ordinal);
        (ClusterId cluster, MemberId self) = await PeerInvitation.WaitAsync(listen, tls, reason =>
        {
            if (told.Count < ReasonsTold && told.Add(reason))
            {
                log.EtcdWarning($"a connection to the peer port was no call of a Hive member: {reason}");
            }
        }, cancellation);
        return new MemberIdentity(MemberIdentity.OwnLevel, MemberIdentity.Text(cluster.Value), MemberIdentity.Text(self.Value), []);
    }
}
