using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Hive.Acme;
using Hive.Alerts;
using Hive.Objects;
using Hive.TestKit;
using Xunit;
using static Hive.Releases.QueenClient;

namespace Hive.Releases.Samples;

/// <summary>Hive takes an unreadable record as missing. So a sample that opens does not show that its records are read.</summary>
[InQuickRun]
[Collection(nameof(SampleHost))]
public sealed class RecordTests
{
    private const string Secrets = $"/api/v1/namespaces/{AcmeSecrets.Namespace}/secrets/";

    [Theory]
    [InlineData("e58f03fe")]
    [InlineData("75ec1ccf")]
    public async Task Records_of_ACME_alerts_and_an_upgrade_are_read_whole(string sample)
    {
        await using MockServer receiver = SampleRecords.StartReceiver();
        await using TestCluster cluster = await Sample.CreateClusterAsync(Tool.Hive, SampleHost.RunAsync);
        JsonNode stored = (await Sample.UnpackAsync(sample, cluster))["records"]!;
        foreach ((string name, JsonNode? text) in stored["pki"]!.AsObject())
        {
            await File.WriteAllTextAsync(Path.Combine(cluster.Pki, name), $"{text}");
        }
        string kept = await File.ReadAllTextAsync(Path.Combine(cluster.Folder, Sample.Queen, "alerts.json"));

        Assert.NotEmpty(ReadWhole(kept, AlertJson.Default.KeptAlerts).Secret);
        await SampleHost.WithQueenAsync(cluster, async queen =>
        {
            await MustReadAlertsAsync(queen, stored["alerts"]!);
            await MustReadCertificateAsync(queen);
            JsonNode upgrade = await queen.UntilAsync(SampleRecords.Upgrade, _ => true, "an answer");
            Assert.Single(stored["upgrade"]!["machines"]!.AsArray());
            Assert.Null(Answers.Difference(stored["upgrade"], upgrade["record"]));
        });
    }

    private static async Task MustReadAlertsAsync(QueenClient queen, JsonNode stored)
    {
        JsonNode answer = await queen.UntilAsync(SampleRecords.Alerts, _ => true, "an answer");
        Assert.Null(Answers.Difference(stored["receivers"], answer["receivers"]));
        JsonNode? open = stored["alerts"]!.AsArray().First(alert => $"{alert!["namespace"]}" == SampleRecords.Space);
        Assert.Contains(answer["alerts"]!.AsArray(), alert => Answers.Difference(open, alert) is null);
        // The answer lacks the silence once it has expired.
        JsonNode range = await queen.AskAsync("/v3/kv/range", new JsonObject { ["key"] = Base64("/hive/alerts/silences") });
        Assert.Single(ReadWhole(Text(range["kvs"]![0]!["value"]), AlertJson.Default.SilenceArray));
    }

    private static async Task MustReadCertificateAsync(QueenClient queen)
    {
        JsonNode served = await queen.AskAsync(SampleRecords.TlsSecret);
        JsonNode record = await queen.AskAsync(Secrets + AcmeSecrets.RecordOf(SampleRecords.Space, "site"));
        JsonNode holds = await queen.AskAsync(Secrets + AcmeSecrets.Hosts);

        IssuedCertificate issued = ReadWhole(Text(record["data"]!["record"]), AcmeJson.Default.CertificateRecord).Certificate!;
        Assert.Equal(issued.Chain, SecretContent.Of(SecretOf(served)).Certificate?.Chain);
        Assert.Equal([SampleRecords.Space], HostHolds.Read(SecretOf(holds)).Of(Assert.Single(issued.Hosts)));
    }

    private static Secret SecretOf(JsonNode answer) => HiveJson.Read<Secret>(System.Text.Encoding.UTF8.GetBytes($"{answer}")).Value!;

    /// <summary>Reads a record with today's type, and fails if that loses a field.</summary>
    private static T ReadWhole<T>(string json, JsonTypeInfo<T> type)
    {
        T record = JsonSerializer.Deserialize(json, type)!;
        Assert.Null(Answers.Difference(JsonNode.Parse(json), JsonNode.Parse(JsonSerializer.Serialize(record, type))));
        return record;
    }
}
