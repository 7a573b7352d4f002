using System.Text.Json.Nodes;
using Hive.Api.Http;
using Hive.Diagnoses;
using Hive.Objects;
using Hive.Timeline;

namespace Hive.Features.Diagnoses;

/// <summary><c>GET /hive/v1/facts</c>: the figures behind the diagnoses of the cluster itself. It answers without a majority.</summary>
internal sealed class FactsEndpoint(ClusterSurvey survey) : IEndpoint
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != "/hive/v1/facts") return false;
        await request.AnswerLineAsync(200, Describe(await survey.TakeAsync(Patience, request.Cancellation)));
        return true;
    }

    private static JsonObject Describe(ClusterFacts facts) => new()
    {
        ["queens"] = new JsonArray([.. facts.Queens.Select(
            one => Describe(one, facts.Snapshots.FirstOrDefault(kept => kept.Queen == one.Name)))]),
        ["store"] = new JsonObject { ["used"] = facts.Store.Used, ["quota"] = facts.Store.Quota },
        ["backups"] = new JsonObject
        {
            ["configured"] = facts.Backups is not null,
            ["intervalSeconds"] = facts.Backups?.Interval,
            ["ageSeconds"] = facts.Backups?.Age,
            ["verifiedAgeSeconds"] = facts.Backups?.VerifiedAge,
            ["running"] = facts.Backups?.Running,
            ["problem"] = facts.Backups?.Problem ?? facts.Backups?.Damage?.Found ?? facts.Backups?.FailedVerification,
        },
        ["disks"] = new JsonArray([.. facts.Disks.Select(Describe)]),
        ["slowDisks"] = new JsonArray([.. facts.SlowDisks.Select(Describe)]),
        ["certificates"] = new JsonArray([.. facts.Certificates.Select(Describe)]),
    };

    private static JsonObject Describe(QueenFacts queen, SnapshotFacts? snapshots) => new()
    {
        ["name"] = queen.Name,
        ["address"] = queen.Address,
        ["state"] = queen.State,
        ["problems"] = new JsonArray([.. queen.Problems.Select(problem => JsonValue.Create(problem))]),
        ["snapshotAgeSeconds"] = snapshots?.Age,
        ["snapshotFailed"] = snapshots?.HasFailed,
    };

    private static JsonObject Describe(DiskFacts disk) =>
        new() { ["kind"] = KindOf(disk.Owner), ["name"] = disk.Owner.Name, ["capacity"] = disk.Capacity, ["available"] = disk.Available };

    private static JsonObject Describe(SlowDiskFacts disk) => new() { ["queen"] = disk.Queen, ["milliseconds"] = disk.Milliseconds };

    private static JsonObject Describe(CertificateFacts one) =>
        new() { ["kind"] = KindOf(one.Owner), ["name"] = one.Owner.Name, ["notAfter"] = Time.From(one.End).ToString() };

    private static string KindOf(ObjectName owner) => owner.Resource == "cluster" ? owner.Name : owner.Kind.ToLowerInvariant();
}
