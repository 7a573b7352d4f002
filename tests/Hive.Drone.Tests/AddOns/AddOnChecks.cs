using System.Text.RegularExpressions;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests.AddOns;

/// <summary>What add-ons get of a running container, on each runtime.</summary>
internal static class AddOnChecks
{
    public static OrdinalMap<Quantity> Amounts(params (string Name, string Amount)[] all) =>
        OrdinalMap.FromPairs(all.Select(one => KeyValuePair.Create(one.Name, Quantity.Parse(one.Amount))));

    /// <summary>One drone serves all checks, because each waits for a round of ten seconds.</summary>
    public static async Task RunAsync(DroneUnderTest drone, string image)
    {
        Pod Of(string name, string script) => TestPods.Shell(name, script + "; exec sleep 600", container => container with
        {
            Image = image,
            Resources = new() { Limits = Amounts(("cpu", "500m"), ("memory", "64Mi"), ("ephemeral-storage", "1Mi")) },
            ReadinessProbe = new Probe { Exec = new ExecAction { Command = ["true"] }, PeriodSeconds = 5, TimeoutSeconds = 20 },
        });
        Pod web = Of("web", "echo hello collector");
        drone.Queens.Put(web);
        drone.Queens.Put(Of("talkative", "yes $(printf %0999d 0) | head -n 1500"));

        string logs = Path.Combine(drone.VarFolder, "log"), file = $"{logs}/pods/default_web_{web.Metadata.Uid}/main/0.log";
        string[] Names() => Directory.Exists($"{logs}/containers") ? Directory.GetFiles($"{logs}/containers", "web_*") : [];
        await drone.UntilAsync("the log is there",
            () => Names() is [var name] && File.ReadAllText(name).Contains("hello collector", StringComparison.Ordinal));
        Assert.Matches("/web_default_main-[0-9a-f]{64}\\.log$", Names()[0]);
        Assert.Equal(file, new FileInfo(Names()[0]).LinkTarget);

        using HttpClient queen = DroneUnderTest.Client(DroneUnderTest.Signer.Issue("queen-1", "hive:queens"));
        Task ShowsAsync(string path, params string[] patterns) => drone.UntilAsync(string.Join(' ', patterns), async () =>
            await queen.GetStringAsync($"https://127.0.0.1:{drone.Daemon.Port}{path}") is var page
            && patterns.All(pattern => Regex.IsMatch(page, "^" + pattern, RegexOptions.Multiline)));
        await ShowsAsync("/metrics/cadvisor", """container_memory_rss\{container="main",.*pod="web"\} [1-9]\d* \d{13}$""",
            """container_spec_memory_limit_bytes\{.*pod="web"\} 67108864 """, """container_spec_cpu_quota\{.*pod="web"\} 50000 """,
            """container_last_seen\{.*image="[^"]+",name="k8s_main_web_default_""",
            """container_cpu_cfs_throttled_periods_total\{.*pod="web"\} \d""");
        await ShowsAsync("/metrics/resource", """pod_memory_working_set_bytes\{namespace="default",pod="web"\} [1-9]""",
            """container_start_time_seconds\{container="main",namespace="default",pod="web"\} \d{10} """, "resource_scrape_error 0");
        await ShowsAsync("/metrics/probes", """prober_probe_total\{.*pod="web",probe_type="Readiness",.*result="successful"\} [1-9]""");

        await drone.UntilAsync("evicted", () => drone.Queens.StatusOf("talkative") is { Phase: "Failed", Reason: "Evicted" });
        await ShowsAsync("/metrics", """kubelet_evictions\{eviction_signal="ephemeralpodfs.limit"\} [12]""");
        Assert.Equal("Running", drone.Queens.StatusOf("web").Phase);
        drone.Queens.Delete("web", 0);
        await drone.UntilAsync("the log is gone",
            () => Names().Length == 0 && Directory.GetDirectories($"{logs}/pods", "default_web_*").Length == 0);
    }
}
