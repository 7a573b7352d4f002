using System.Text.RegularExpressions;
using Hive.Client.Connections;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>An alert on a metric that does not exist never fires.</summary>
public sealed partial class ManualMetricsTests
{
    [Fact]
    public async Task Running_queen_has_every_metric_that_the_manual_names()
    {
        Needs.Installed("restic");
        string[] named = [.. Directory.EnumerateFiles(Path.Combine(Tool.Repository, "docs"), "*.md", SearchOption.AllDirectories)
            .Append(Path.Combine(Tool.Repository, "README.md"))
            .SelectMany(page => MetricName().Matches(File.ReadAllText(page))).Select(name => name.Value).Distinct()];
        Assert.Contains("hive_backup_age_seconds", named);
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        // The metrics of snapshots and backups exist only while those are turned on.
        string password = Path.Combine(cluster.Folder, "password");
        await File.WriteAllTextAsync(password, "open sesame");
        (await cluster.HiveAsync("config", "set", "snapshotQueens", "all")).Must();
        (await cluster.HiveAsync("config", "set", "backupVerifyEvery", "7d")).Must();
        (await cluster.HiveAsync("backup", "enable", Path.Combine(cluster.Folder, "repository"), "--password-file", password)).Must();
        using var http = new HttpClient(ClientHandlers.Create(cluster.Profile.LoadCredentials()));
        Uri store = new($"https://{cluster.EtcdAddress("queen-1")}/metrics"), api = new(cluster.Api("queen-1"), "/metrics");

        string[] missing = named;
        await Poll.UntilAsync(
            async () =>
            {
                string pages;
                using var hung = new CancellationTokenSource(Poll.Limit / 2);
                try
                {
                    pages = await http.GetStringAsync(store, hung.Token) + await http.GetStringAsync(api, hung.Token);
                }
                catch (OperationCanceledException) when (!hung.IsCancellationRequested)
                {
                    // The handler gives a TLS handshake only two seconds.
                    return false;
                }
                missing = [.. named.Where(name => !pages.Contains($"# TYPE {name} ", StringComparison.Ordinal))];
                return missing.Length == 0;
            },
            () => $"/metrics has {string.Join(", ", missing)}");
    }

    [GeneratedRegex(@"\bhive_[a-z0-9_]*[a-z0-9]\b")]
    private static partial Regex MetricName();
}
