using System.Diagnostics;
using System.Security.Cryptography;
using Hive.Context;
using Hive.Drone.Runtimes;
using Hive.Objects;
using Hive.Platform;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>Gives a drone a static pod, and waits until it answers its probe. That needs no registry and no scheduler.</summary>
/// <param name="folder">The drone's data folder.</param>
/// <param name="list">Reads the node's pods from the queens.</param>
internal sealed class PodStartCheck(string folder, Func<CancellationToken, Task<Pod[]>> list)
{
    private const string Prefix = "hive-upgrade-trial";

    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1), Patience = TimeSpan.FromSeconds(45);

    /// <summary>The pod of an unfinished check. It stays for the next one, so a slow machine does not begin again.</summary>
    private string? _name;

    public static bool IsTrial(Pod pod) => pod.Namespace == "kube-system" && pod.Name.StartsWith(Prefix, StringComparison.Ordinal);

    public async Task<CheckResult> RunAsync(CancellationToken cancellation)
    {
        try
        {
            string name = _name ??= WriteManifest();
            CheckResult result = await AwaitAsync(name, cancellation);
            if (result.Problem is not null) return result;
            _name = null;
            FileTree.Delete(InstalledFiles.TrialPodIn(folder));
            return result;
        }
        catch (Exception failure) when (failure is UpgradeException or IOException or UnauthorizedAccessException)
        {
            return new(failure.Message);
        }
    }

    private async Task<CheckResult> AwaitAsync(string name, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            await Task.Delay(Round, cancellation);
            Pod[] pods = await list(cancellation);
            Pod? pod = pods.FirstOrDefault(one => IsTrial(one) && one.Name.StartsWith(name, StringComparison.Ordinal));
            if (pod is not null && PodStatuses.IsReady(pod)) return CheckResult.Passed;
            if (waited.Elapsed < Patience) continue;
            string? reason = pod?.Status.ContainerStatuses.Select(status => status.State.Waiting?.Reason).FirstOrDefault();
            return new($"a new pod is not ready: {reason ?? pod?.Status.Phase ?? "the queens do not show it"}");
        }
    }

    private string WriteManifest()
    {
        string name = $"{Prefix}-{RandomNumberGenerator.GetHexString(6, lowercase: true)}";
        WholeFiles.Write(InstalledFiles.TrialPodIn(folder), $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{name}}, namespace: kube-system}
            spec:
              terminationGracePeriodSeconds: 1
              containers:
                - name: web
                  image: {{BuiltInImages.SampleWeb}}
                  readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
            """, WholeFiles.Public);
        return name;
    }
}
