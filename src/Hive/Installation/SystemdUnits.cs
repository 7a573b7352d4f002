using Hive.Configuration;
using Hive.Platform;

namespace Hive.Installation;

/// <summary>
/// The systemd units, with one instance for each queen and drone: <c>hive-queen@queen-1</c>.
/// </summary>
internal static class SystemdUnits
{
    public const string Queen = "hive-queen@.service", Drone = "hive-drone@.service";
    public const string Upgrade = "hive-upgrade.service", UpgradeTrigger = "hive-upgrade.path";

    /// <summary>
    /// Keeps a queen running while a drone of its machine stops, so that the drone can report that.
    /// <c>After=</c> would also order the start, and pods must not wait for a queen.
    /// </summary>
    private const string WaitForDrones =
        """while systemctl list-jobs --no-legend "hive-drone@*" | grep -qE " (stop|restart) "; do sleep 0.2; done""";

    /// <summary>The unit name of one member.</summary>
    public static string Instance(string unit, string member) => unit.Replace("@", "@" + member, StringComparison.Ordinal);

    /// <summary>
    /// The unit of queens. A queen can access only its state, backups and ports. If it was removed from
    /// the cluster, it exits with 0 and is not restarted.
    /// </summary>
    public static string QueenText(string command) => $"""
        [Unit]
        Description=Hive queen %i: state, APIs and scheduler of the cluster
        Wants=network-online.target
        Wants={UpgradeTrigger}
        After=network-online.target
        StartLimitIntervalSec=0

        [Service]
        Type=notify
        ExecStart={command} queen --cluster {InstalledPaths.ClusterFile} --name %i
        ExecStop=-+/bin/sh -c '{WaitForDrones}'
        Restart=on-failure
        RestartSec=1
        TimeoutStartSec=infinity
        TimeoutStopSec=60
        LimitNOFILE=1048576
        LimitNICE={ThreadUrgency.Nice}
        OOMScoreAdjust=-900
        CapabilityBoundingSet=CAP_NET_BIND_SERVICE
        NoNewPrivileges=yes
        ProtectSystem=strict
        ReadWritePaths={InstalledPaths.StateFolder} -{InstalledPaths.BackupFolder}
        ProtectHome=yes
        PrivateTmp=yes
        PrivateDevices=yes
        ProtectClock=yes
        ProtectControlGroups=yes
        ProtectKernelModules=yes
        ProtectKernelTunables=yes
        RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
        RestrictSUIDSGID=yes

        [Install]
        WantedBy=multi-user.target

        """;

    /// <summary>An addition to the unit of queens, for a cluster with an API address.</summary>
    public const string ApiAddressText = """
        # Written by `hive install`, because the cluster file has an apiAddress.
        [Service]
        CapabilityBoundingSet=CAP_NET_ADMIN CAP_NET_RAW
        RestrictAddressFamilies=AF_PACKET

        """;

    /// <summary>An addition to the unit of drones. With it, the control groups of pods lie below the unit's own.</summary>
    public const string SubgroupText = """
        # Written by `hive install`, because this machine has systemd 254 or later.
        [Service]
        DelegateSubgroup=drone

        """;

    /// <summary>
    /// The unit of drones. A drone runs as root with access to the whole machine. When the service
    /// is stopped, only the drone's own process ends, and its pods continue to run.
    /// </summary>
    public static string DroneText(string command) => $"""
        [Unit]
        Description=Hive drone %i: runs pods on this machine
        Wants=network-online.target
        Wants={UpgradeTrigger}
        After=network-online.target docker.service containerd.service nftables.service
        StartLimitIntervalSec=0

        [Service]
        Type=notify
        ExecStart={command} drone --cluster {InstalledPaths.ClusterFile} --name %i
        Restart=on-failure
        RestartSec=1
        TimeoutStartSec=infinity
        TimeoutStopSec=60
        KillMode=process
        FileDescriptorStoreMax=8
        Delegate=yes
        LimitNOFILE=1048576
        TasksMax=infinity
        OOMScoreAdjust=-900

        [Install]
        WantedBy=multi-user.target

        """;

    /// <summary>Starts the service of upgrades when a member calls it, and at a boot during an upgrade.</summary>
    public const string UpgradeTriggerText = $"""
        [Unit]
        Description=Hive: waits for an upgrade

        [Path]
        PathChanged={InstalledPaths.UpgradeBell}
        PathExists={InstalledPaths.UpgradeState}

        """;

    /// <summary>The service of upgrades. It runs the previous program while there is one, because the new one may be broken.</summary>
    public static string UpgradeText(string command, string previous, string prefix) => $"""
        [Unit]
        Description=Hive: this machine's part in an upgrade
        StartLimitIntervalSec=0

        [Service]
        ExecStart=/bin/sh -c 'p={previous}; test -x $$p || p={command}; exec $$p upgrade-machine --prefix {prefix}'
        SyslogIdentifier=hive-upgrade
        Restart=on-failure
        RestartSec=2
        OOMScoreAdjust=-900

        """;
}
