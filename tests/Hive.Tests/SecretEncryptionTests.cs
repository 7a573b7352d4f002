using System.Text;
using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>Secrets of real queens are encrypted in every file, and <c>hive encryption</c> replaces the keys while the cluster serves.</summary>
public sealed class SecretEncryptionTests
{
    private const string Value = "correct-horse-battery-staple";

    private static async Task MakeSecretAsync(TestCluster cluster)
    {
        string manifest = Path.Combine(cluster.Folder, "secret.json");
        var secret = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "Secret",
            ["metadata"] = new JsonObject { ["name"] = "db", ["namespace"] = "default" },
            ["stringData"] = new JsonObject { ["password"] = Value },
        };
        await File.WriteAllTextAsync(manifest, secret.ToJsonString());
        (await cluster.HiveAsync("apply", "-f", manifest)).Must();
        File.Delete(manifest);
    }

    /// <summary>Files in a folder that contain the value, as text or in base64.</summary>
    private static async Task<string[]> HoldingAsync(params string[] paths)
    {
        byte[][] forms = [Encoding.UTF8.GetBytes(Value), Encoding.UTF8.GetBytes(Convert.ToBase64String(Encoding.UTF8.GetBytes(Value)))];
        var holding = new List<string>();
        foreach (string file in paths.SelectMany(
            path => Directory.Exists(path) ? Directory.EnumerateFiles(path, "*", SearchOption.AllDirectories) : [path]))
        {
            // The file is empty and locked by the queen.
            if (Path.GetFileName(file) == "lock") continue;
            using var copy = new MemoryStream();
            await using (var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite))
            {
                await stream.CopyToAsync(copy);
            }
            if (forms.Any(form => copy.GetBuffer().AsSpan(0, (int)copy.Length).IndexOf(form) >= 0)) holding.Add(file);
        }
        return [.. holding];
    }

    [Fact]
    public async Task No_file_of_a_cluster_contains_a_plain_secret()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 2);
        await MakeSecretAsync(cluster);
        string rotated = (await cluster.HiveAsync("encryption", "rotate")).Must().Output;
        Assert.Contains("1 of 1 Secrets are encrypted again", rotated, StringComparison.Ordinal);
        string saved = Path.Combine(cluster.Folder, "saved.snap"), archive = Path.Combine(cluster.Folder, "archive");
        (await cluster.HiveAsync("snapshot", "save", saved)).Must();
        (await cluster.HiveAsync("archive", "--to", archive, "--once")).Must();

        Assert.Empty(await HoldingAsync(cluster.Folder));
        string shown = (await cluster.HiveAsync("get", "secret", "db", "-o", "json")).Must().Output;
        Assert.Contains(Convert.ToBase64String(Encoding.UTF8.GetBytes(Value)), shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Queen_without_the_encryption_keys_stops_with_a_reason()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        await MakeSecretAsync(cluster);
        await cluster.StopAsync("queen-1");
        string keys = Path.Combine(cluster.Pki, "secrets.keys");
        File.Move(keys, keys + ".away");

        cluster.Start("queen-1");

        Assert.Equal(1, await cluster.ExitCodeAsync("queen-1"));
        Assert.Contains($"Secrets are encrypted with first, and {keys} does not contain that key", cluster.Printed("queen-1", "log"),
            StringComparison.Ordinal);
    }
}
