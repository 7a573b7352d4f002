namespace Hive.Diagnoses;

/// <summary>The names by which users refer to rules. A test compares them with the manual, and that with the rules.</summary>
public static class RuleNames
{
    public static IReadOnlyList<string> All { get; } =
    [
        "autoscaler", "autoscaler-target", "backup-damaged", "backup-exposed", "backup-failed", "backup-last-copy", "backup-missing",
        "backup-overdue", "backup-suspect", "busy-writer", "cannot-restart", "cannot-start", "certificate-limit",
        "certificate-order", "certificate-waits", "claim-in-use", "claim-lost", "claim-outgrown", "claim-pending",
        "clone-changed", "cluster-certificate", "cluster-went-back", "condition", "crash", "disk-full", "disruption-budget", "evicted",
        "fenced", "finalizer", "gateway-exposed", "gateway-parent", "gateway-refused", "image", "ingress-address", "ingress-backend",
        "ingress-certificate", "ingress-class", "ingress-conflict", "ingress-expiry", "ingress-listener",
        "ingress-passwords", "ingress-policy", "ingress-port", "ingress-refused", "init-crash", "init-waits",
        "job-failed", "limit-range", "liveness-probe", "load-balancer", "loop-fails", "manifest-ignored",
        "missing-claim", "missing-class", "missing-key", "missing-reference", "missing-service-account",
        "missing-storage-class", "mount", "name-server", "namespace-terminating", "network-policy", "network-rules", "no-backups",
        "no-good-run", "no-majority", "no-node", "no-ready-pod", "no-such-port", "no-such-service", "node-disputed",
        "node-fault", "node-flapping", "node-missing", "node-not-ready", "node-pressure", "node-unencrypted",
        "node-was-lost", "nodes-follow-recovery", "operation-stuck", "out-of-memory", "outside-policy", "paused",
        "pod-not-ending", "pod-on-lost-node",
        "pod-rejected", "pod-security", "pods-refused", "queen-alarm", "queen-down", "queen-rebuilding",
        "queen-slow-disk", "queen-stalled", "quota", "readiness-gate", "readiness-probe", "receiver-fails",
        "rollout-overlap", "route-fails", "run-hangs", "run-missed", "sandbox", "scaled-to-zero", "scheduling-gate",
        "second-workload", "selector", "shared-host", "snapshot-failed", "stale-settings", "standby-failover",
        "standby-fork", "standby-late", "standby-rollback", "standby-waits", "startup-probe", "static-pod", "store-full",
        "suspended", "target-port", "unknown", "unknown-scheduler", "unsaved-data", "unschedulable", "upgrade-stopped",
        "upgrade-unfinished", "volume-left-behind", "volume-node-removed", "volume-released", "volume-unsuited",
        "webhook",
    ];
}
