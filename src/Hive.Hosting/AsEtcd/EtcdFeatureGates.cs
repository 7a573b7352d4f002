namespace Hive.Hosting.AsEtcd;

/// <summary>Reads <c>--feature-gates</c>, with which etcd 3.6 replaces some switches of 3.5.</summary>
internal static class EtcdFeatureGates
{
    public const string Flag = "feature-gates";

    private static readonly Dictionary<string, string> Switches = new(StringComparer.Ordinal)
    {
        ["CompactHashCheck"] = "experimental-compact-hash-check-enabled",
        ["InitialCorruptCheck"] = "experimental-initial-corrupt-check",
        ["LeaseCheckpoint"] = "experimental-enable-lease-checkpoint",
        ["LeaseCheckpointPersist"] = "experimental-enable-lease-checkpoint-persist",
        ["StopGRPCServiceOnDefrag"] = "experimental-stop-grpc-service-on-defrag",
        ["TxnModeWriteWithSharedBuffer"] = "experimental-txn-mode-write-with-shared-buffer",
    };

    private static readonly string[] WithoutSwitch = ["SetMemberLocalAddr", "AllAlpha", "AllBeta"];

    /// <summary>Sets the switch of each gate. Returns the problem with the last wrong entry, or null.</summary>
    public static string? Apply(EtcdFlags flags)
    {
        string? problem = null;
        foreach (string entry in flags.List(Flag))
        {
            string[] parts = entry.Split('=', StringSplitOptions.TrimEntries);
            string gate = parts[0];
            if (parts.Length != 2 || EtcdFlags.SwitchValue(parts[1]) is null) problem = $"{gate} needs =true or =false";
            else if (Switches.TryGetValue(gate, out string? name)) flags.Set(EtcdFlagTable.Find(name)!, parts[1], $"the gate {gate}");
            else if (WithoutSwitch.Contains(gate)) flags.Warnings.Add($"the gate {gate} has no effect in Hive");
            else problem = $"etcd 3.6 has no gate {gate}, only {string.Join(", ", Switches.Keys.Concat(WithoutSwitch))}";
        }
        return problem;
    }
}
