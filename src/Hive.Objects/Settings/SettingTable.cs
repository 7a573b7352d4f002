using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Hive.Objects;

/// <summary>
/// All settings of a cluster. Register new ones here and nowhere else: <c>hive config</c> and the
/// reference page are made from this table.
/// </summary>
public static class SettingTable
{
    public static readonly Setting<long> NodeTimeout = Seconds("nodeTimeout", "4s", "3s", "5m",
        "How long a drone may be silent until its node is NotReady and its pods get no traffic. "
        + "It reports after a quarter of this time, but between 1 and 10 s, so a longer time means less work for queens. "
        + "A drone uses a new value from its next session on.");

    public static readonly Setting<long> StandInAfter = Seconds("standInAfter", "0s", "0s", "1d",
        "How long a node is NotReady until the pods of ReplicaSets get stand-ins on other nodes. "
        + "A node whose drone still reports usually gets at least 15 s.");

    public static readonly Setting<long> EvictAfter = Seconds("evictAfter", "5m", "1s", "30d",
        "How long a pod without a toleration of its own stays on a node that is NotReady. Applies to new pods.");

    public static readonly Setting<long> ColdStartGrace = Seconds("coldStartGrace", "2m", "0s", "1d",
        "How long the pods of a missing node are left alone after all nodes were away, as after a power cut.");

    public static readonly Setting<bool> FenceStatefulSets = new("fenceStatefulSets", "false", "true or false",
        "Whether a node stops the pods of StatefulSets when it loses the queens, so that another node can start them. "
        + "Applies to new pods. An upgrade keeps the behaviour that a cluster had.", TryFlag);

    public static readonly Setting<bool> ControllerAccounts = new("controllerAccounts", "true", "true or false",
        "Whether webhooks and policies see each controller as its own service account of kube-system. If false, they see the user "
        + "system:kube-controller-manager. An upgrade keeps the behaviour that a cluster had.", TryFlag);

    public static readonly Setting<bool> SingleWriter = new("singleWriter", "true", "true or false",
        "Whether a Deployment with one replica that writes a local or standby volume ends its old pod before it creates the next one. "
        + "A Deployment with a maxSurge other than 25% is left alone. "
        + "If false, both can run together, as in Kubernetes. An upgrade keeps the behaviour that a cluster had.", TryFlag);

    public static readonly Setting<(int First, int Last)> NodePortRange = new("nodePortRange", "30000-32767",
        "two ports from 1 to 65535, such as 20000-32767",
        "The ports from which Services get their node ports. A Service keeps the ports that it has.", TryPorts);

    public static readonly Setting<string> LoadBalancers = new("loadBalancers", "auto",
        "auto, nodes, none, or a range such as 192.168.1.240-192.168.1.250",
        "The addresses of Services of type LoadBalancer. auto takes the cluster file's loadBalancerRange, "
        + "or else the nodes' addresses, unless the cluster has a load balancer of its own.", TryBalancers);

    public static readonly Setting<string> IngressAddress = new("ingressAddress", "",
        "a free IPv4 address of the nodes' network, such as 192.168.1.200",
        "One address for all Ingresses, and for Gateways without an address of their own. "
        + "A node that serves them answers for it, and another takes over when that one fails.",
        TryHostAddress)
    { IsForDrones = true };

    public static readonly Setting<bool> EncryptPodNetwork = new("encryptPodNetwork", "false", "true or false",
        "Whether the packets of pods cross between nodes only through WireGuard. Each node needs the kernel's module or wireguard-go.",
        TryFlag)
    { IsForDrones = true };

    public static readonly Setting<int> MaxPods = new("maxPods", "110", "a number from 1 to 250",
        "How many pods each node accepts. Running pods stay.",
        (text, out count) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count) && count is >= 1 and <= 250)
    { IsForDrones = true };

    public static readonly Setting<int> PodPidsLimit = new("podPidsLimit", "0", "0, or a number from 16 to 4194304",
        "How many processes and threads a pod may have. With 0, a container may have half of those that its node has for pods, "
        + "but at least a quarter of the machine's limit. "
        + "Running containers keep their limit, but a pod whose containers together exceed the setting is evicted.",
        (text, out count) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count)
            && count is 0 or (>= 16 and <= 4_194_304))
    { IsForDrones = true };

    public static readonly Setting<Quantity> ReservedMemory = new("reservedMemory", "100Mi", "a size from 1Mi to 1Ti, such as 512Mi",
        "The memory of each node that the scheduler does not give to pods.",
        (text, out size) => Quantity.TryParse(text, out size) && size >= Quantity.Parse("1Mi") && size <= Quantity.Parse("1Ti"))
    { IsForDrones = true };

    public static readonly ListSetting<RegistryMirror> RegistryMirrors = new("registryMirrors", 100,
        "entries REGISTRY=URL, such as docker.io=https://mirror.lan:5000,nas.lan:5000=http://nas.lan:5000",
        "Where the process runtime pulls the images of a registry, before it asks the registry itself. "
        + "An entry with the registry's own host and http:// allows it to have no TLS.", RegistryMirror.Read)
    { IsForDrones = true };

    public static readonly ListSetting<string> CertificateNames = new("certificateNames", 100,
        "DNS names and addresses, such as k8s.example.com,192.168.1.9",
        "Further names in the certificates of the queens, such as those of a load balancer. Those of the cluster file stay. "
        + "A queen needs ca.key to issue its certificate again.", entry => AddressText.Address(entry)?.ToString() ?? DnsNames.Read(entry));

    public static readonly Setting<string> ClusterDomain = new("clusterDomain", ClusterDomains.Usual,
        $"a DNS name of at most {ClusterDomains.LongestDomain} characters, such as k8s.example.com",
        "The DNS domain of Services and pods. Applies to new pods. The names in cluster.local and in formerDomains work too.",
        TryDomain)
    { IsForDrones = true };

    public static readonly ListSetting<string> FormerDomains = new("formerDomains", 16, "DNS names",
        "Domains that are still answered for older pods. A change of clusterDomain adds the replaced one. "
        + "Remove it when those pods are gone.", ClusterDomains.Read)
    { IsForDrones = true };

    public static readonly ListSetting<DnsForwarder> DnsForwarders = new("dnsForwarders", 100,
        "entries [ZONE=]ADDRESS[:PORT], such as 9.9.9.9,corp.example=10.0.0.53:5353",
        "The servers that answer names outside the cluster. The longest zone that has a name counts, then the entries without a zone, "
        + "then the machine's resolv.conf.", DnsForwarder.Read)
    { IsForDrones = true };

    public static readonly ListSetting<OwnRecord> DnsRecords = new("dnsRecords", 1000,
        "entries NAME=ADDRESS or NAME=NAME, such as nas.lan=192.168.1.5,*.apps.lan=nas.lan",
        "Names that the cluster's DNS answers itself. Repeat a name to give it several addresses.", OwnRecord.Read)
    { IsForDrones = true };

    public static readonly ListSetting<string> TrustedProxies = new("trustedProxies", 100,
        "addresses and ranges, such as 192.168.1.2,10.8.0.0/24",
        "Proxies in front of the Ingress. It takes the caller's address and protocol from their X-Forwarded-For and X-Forwarded-Proto.",
        entry => AddressText.AddressOrRange(entry)?.ToString())
    { IsForDrones = true };

    public static readonly Setting<long> KeepDeletedVolumes = Seconds("keepDeletedVolumes", "7d", "0s", "3650d",
        "How long the data of a deleted volume of the classes local and standby can be brought back. Then it is removed. "
        + "Applies also to volumes that are already deleted.");

    public static readonly Setting<string> SnapshotQueens = new("snapshotQueens", "installed", "installed, all or none",
        "Which queens keep scheduled snapshots on their own disk. Installed queens are those that run as services.", TryQueens);

    public static readonly Setting<long> SnapshotEvery = Seconds("snapshotEvery", "6h", "1s", "30d",
        "The time between two scheduled snapshots of a queen.");

    public static readonly Setting<int> SnapshotsKept = Count("snapshotsKept", "8",
        "How many scheduled snapshots each queen keeps. It keeps fewer if they take more than a tenth of its disk.");

    public static readonly Setting<RepositoryAddress> BackupRepository = new("backupRepository", "", RepositoryAddress.Forms,
        "The restic repository for backups of the state, the keys and the volumes of the classes local and standby. "
        + "Its password is in the Secret kube-system/hive-backup. `hive backup enable` sets both.", RepositoryAddress.TryRead);

    public static readonly Setting<long> BackupEvery = Seconds("backupEvery", "1d", "1m", "30d",
        "The time between two backups to the repository.");

    public static readonly Setting<int> BackupsKept = Count("backupsKept", "14",
        "How many complete backups of this cluster the repository keeps. Incomplete ones do not push them out.");

    public static readonly Setting<DailyTime> BackupAt = new("backupAt", "", DailyTime.Forms,
        "When backups begin. With a `backupEvery` below a day, further ones follow from that time on.", DailyTime.TryRead);

    public static readonly Setting<int> BackupsKeptDaily = Periods("backupsKeptDaily", "days");

    public static readonly Setting<int> BackupsKeptWeekly = Periods("backupsKeptWeekly", "weeks");

    public static readonly Setting<int> BackupsKeptMonthly = Periods("backupsKeptMonthly", "months");

    public static readonly Setting<long> BackupNamespaceTime = Seconds("backupNamespaceTime", "8h", "1s", "30d",
        "The time that the hooks and volumes of one namespace may take in one backup. The backup then goes on without the rest of them.");

    public static readonly Setting<long> BackupVerifyEvery = Seconds("backupVerifyEvery", "0s", "0s", "365d",
        "The time between two runs of `hive backup verify` by a queen, each after a backup. 0s turns them off.");

    public static readonly Setting<string> BackupVerifyFolder = new("backupVerifyFolder", "", "a full path, such as /var/backups/scratch",
        "The scratch folder for those runs. If it is not set, they use the disk of the queen's data.", TryFolder);

    public static readonly Setting<long> KeepTimeline = Seconds("keepTimeline", "14d", "0s", "3650d",
        "How long each queen keeps the timeline: who changed what, the replaced versions, crashes and elections. "
        + "0s turns it off and deletes it.");

    public static readonly Setting<Quantity> TimelineSize = new("timelineSize", "512Mi", "a size from 8Mi to 16Gi, such as 2Gi",
        "The most that the timeline takes on each queen's disk. It never takes more than a tenth of that disk.",
        (text, out size) => Quantity.TryParse(text, out size) && size >= Quantity.Parse("8Mi") && size <= Quantity.Parse("16Gi"));

    public static readonly Setting<long> KeepLogs = Seconds("keepLogs", "7d", "0s", "3650d",
        "How long a node keeps the logs of removed containers. 0s turns this off and deletes them.");

    public static readonly Setting<Quantity> KeptLogsSize = new("keptLogsSize", "256Mi", "a size from 8Mi to 4Gi, such as 1Gi",
        "The most that those logs take on each node. They never take more than a tenth of its free disk space.",
        (text, out size) => Quantity.TryParse(text, out size) && size >= Quantity.Parse("8Mi") && size <= Quantity.Parse("4Gi"));

    public static ImmutableArray<Setting> All { get; } =
    [
        NodeTimeout, StandInAfter, EvictAfter, ColdStartGrace, FenceStatefulSets, NodePortRange, MaxPods, ReservedMemory, RegistryMirrors,
        CertificateNames, ClusterDomain, FormerDomains, DnsForwarders, DnsRecords, TrustedProxies, EncryptPodNetwork,
        KeepDeletedVolumes, PodPidsLimit, ControllerAccounts, SingleWriter, LoadBalancers, IngressAddress,
        SnapshotQueens, SnapshotEvery, SnapshotsKept, BackupRepository, BackupEvery, BackupsKept,
        BackupAt, BackupsKeptDaily, BackupsKeptWeekly, BackupsKeptMonthly,
        BackupNamespaceTime, BackupVerifyEvery, BackupVerifyFolder,
        KeepTimeline, TimelineSize, KeepLogs, KeptLogsSize,
        .. OidcSettings.All,
        .. AcmeSettings.All,
    ];

    /// <summary>Null if there is no such setting.</summary>
    public static Setting? Find(string name) => All.FirstOrDefault(setting => setting.Name == name);

    /// <summary>The error for a name that <see cref="Find"/> does not know.</summary>
    public static string Unknown(string name) => Spelling.Nearest(name, All.Select(setting => setting.Name)) is { } nearest
        ? $"there is no setting \"{name}\"; did you mean \"{nearest}\"?"
        : $"there is no setting \"{name}\"; `hive config get` lists all settings";

    private static Setting<long> Seconds(string name, string usual, string least, string most, string description)
    {
        Invariant.Check(Moment.TrySpan(least, out TimeSpan shortest) & Moment.TrySpan(most, out TimeSpan longest));
        return new(name, usual, $"a duration from {least} to {most}, such as 90s or 2m", description, TryRead);

        bool TryRead(string text, out long seconds)
        {
            bool parsed = Moment.TrySpan(text, out TimeSpan span);
            seconds = span.Ticks / TimeSpan.TicksPerSecond;
            return parsed && span >= shortest && span <= longest;
        }
    }

    private static Setting<int> Count(string name, string usual, string description) => new(name, usual, "a number from 1 to 1000",
        description,
        (text, out count) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count) && count is >= 1 and <= 1000);

    private static Setting<int> Periods(string name, string periods) => new(name, "0", "a number from 0 to 1000",
        $"For how many {periods} the last complete backup of each stays too. Only {periods} that have one count.",
        (text, out count) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count) && count <= 1000);

    private static bool TryPorts(string text, out (int First, int Last) ports)
    {
        ports = text.Split('-') is [var first, var last] ? (Port(first), Port(last)) : default;
        return ports.First > 0 && ports.First <= ports.Last;

        static int Port(string digits) =>
            ushort.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) ? port : 0;
    }

    private static bool TryDomain(string text, [MaybeNullWhen(false)] out string domain) =>
        (domain = ClusterDomains.Read(text)) is not null;

    private static bool TryQueens(string text, [MaybeNullWhen(false)] out string queens) =>
        (queens = text) is "installed" or "all" or "none";

    private static bool TryBalancers(string text, [MaybeNullWhen(false)] out string choice) =>
        (choice = text) is "auto" or "nodes" or "none" || AddressSpan.TryParse(text, out _);

    private static bool TryHostAddress(string text, [MaybeNullWhen(false)] out string address)
    {
        address = text;
        System.Net.IPAddress? parsed = AddressText.Address(text);
        return text == "" || (parsed?.ToString() == text && parsed.GetAddressBytes() is [> 0 and < 224 and not 127, _, _, _]);
    }

    private static bool TryFolder(string text, [MaybeNullWhen(false)] out string folder) =>
        (folder = text) is "" or ['/', ..] && !text.Any(char.IsControl);

    private static bool TryFlag(string text, out bool value)
    {
        value = text == "true";
        return value || text == "false";
    }
}
