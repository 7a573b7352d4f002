namespace Hive.Compose;

/// <summary>Names each key that no step has read. Such a key stops the project, unless it is known to be harmless.</summary>
internal static class UnreadKeys
{
    private static readonly (string Keys, string Reason)[] Harmless =
    [
        ("logging attach", "the node keeps and rotates the log, and `hive logs` shows it"),
        ("develop", "Hive does not watch files"),
        ("ulimits pids_limit pids", "the limits of the node count"),
        ("cpu_shares cpu_count cpu_percent cpuset blkio_config", "Hive has only limits and reservations of CPU and memory"),
        ("memswap_limit mem_swappiness oom_kill_disable oom_score_adj", "the node decides what happens when memory runs out"),
        ("restart_policy", "the key restart decides"),
        ("rollback_config parallelism delay failure_action monitor max_failure_ratio", "use --wait, and then `hive rollback`"),
        ("update_config", "a global service always stops its old pod first, and a Job has no rollout"),
        ("preferences max_replicas_per_node", "the scheduler spreads the replicas"),
        ("ipam enable_ipv4 enable_ipv6 attachable driver_opts priority gw_priority", "all pods have one interface in the pod network"),
        ("domainname mac_address", "the pod network decides it"),
        ("consistency selinux", "the node decides how a volume is mounted"),
        ("uid gid", "the file belongs to root"),
        ("labels", "Hive keeps only those of services, volumes and images"),
    ];

    private static readonly (string Keys, string Remedy)[] Refused =
    [
        ("ipv4_address ipv6_address link_local_ips", "A pod has no fixed address. Call the service by its name"),
        ("external_links", "Put both services on an external network"),
        ("cpu_quota cpu_period", "Use cpus"),
        ("gpus devices device_cgroup_rules", "Use a device plugin, and a manifest that asks for its resource"),
    ];

    public static void Report(Element document, Remarks remarks)
    {
        // As under Compose, a definition that no service uses has no effect.
        foreach (string section in ComposeProject.ResourceSections)
        {
            foreach (Element used in ValuesOf(document[section]).Where(resource => resource.IsRead)) Visit(used, remarks);
            document.Remove(section);
        }
        foreach (Element service in document.EntriesOf("services")) service.Remove("profiles");
        Visit(document, remarks);
    }

    private static Element[] ValuesOf(Element? owner) => owner?.Mapping?.Values.ToArray() ?? [];

    private static void Visit(Element owner, Remarks remarks)
    {
        foreach (Element item in owner.Sequence ?? []) Visit(item, remarks);
        foreach (Element value in ValuesOf(owner))
        {
            bool isExtension = value.Key.StartsWith("x-", StringComparison.Ordinal) && value.Key != "x-hive";
            if (value.IsRead) Visit(value, remarks);
            else if (!isExtension) Name(value, owner, remarks);
        }
    }

    private static void Name(Element value, Element owner, Remarks remarks)
    {
        if (Find(Harmless, value.Key) is { } reason)
        {
            remarks.Warn(value, $"has no effect: {reason}");
            return;
        }
        string? similar = Spelling.Nearest(value.Key, owner.AskedKeys ?? []);
        string remedy = Find(Refused, value.Key) ?? (similar is null ? "Remove it" : $"Remove it, or did you mean {similar}?");
        remarks.Stop(value, $"Hive does not support this key here. {remedy}");
    }

    private static string? Find((string Keys, string Text)[] table, string key) =>
        table.FirstOrDefault(row => row.Keys.Split(' ').Contains(key)).Text;
}
