using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Features.Queens;

namespace Hive.Commands.Health;

/// <summary>The status that a member tells on its etcd port. Numbers stay texts, as etcd sends them.</summary>
internal sealed record MemberStatus(string Id, string Term, string Applied, string Revision, string Size, string Version)
{
    public MemberReport Report { get; init; } = MemberReport.Empty;

    /// <summary>The result of comparing the members' states.</summary>
    public string Digest => Report.Digest switch
    {
        { Differs: true } => "DIFFERS",
        { EqualMembers: >= 2 } digest => $"equal on {digest.EqualMembers} at {digest.EqualAt}",
        _ => "not compared yet",
    };
}

/// <summary>One queen in <c>hive status</c>.</summary>
/// <param name="State">See <see cref="QueenSighting.State"/>.</param>
/// <param name="Status">Null if the queen has not answered this client.</param>
internal sealed record QueenRow(string Address, string State, IReadOnlyList<string> Problems, MemberStatus? Status = null)
{
    public string? Name { get; init; }

    public long? Lag { get; init; }

    /// <summary>True if the row comes from the Kubernetes API of a queen.</summary>
    private bool IsListed { get; init; }

    public bool Leads => State == QueenSighting.Leader;

    public MemberReport Report => Status?.Report ?? MemberReport.Empty;

    /// <summary>The last log entry that the queen has applied. Null if it is unknown.</summary>
    public long? Applied => long.TryParse(Status?.Applied, CultureInfo.InvariantCulture, out long applied) ? applied : null;

    public static QueenRow NotAnswering(string address, string problem) => new(address, QueenSighting.NotAnswering, [problem]);

    public static QueenRow Of(ListedQueen queen) =>
        new(queen.Address, queen.State, queen.Problem is { Length: > 0 } problem ? [problem] : [])
        {
            Name = queen.Name,
            Lag = queen.Lag,
            IsListed = true,
        };

    public bool HasId(ulong id) => Status?.Id == id.ToString(CultureInfo.InvariantCulture);

    /// <summary>The form in <c>hive status -o json</c>.</summary>
    public JsonObject ToJson()
    {
        var problems = new JsonArray([.. Problems.Select(problem => (JsonNode)problem)]);
        if (IsListed) return new() { ["name"] = Name, ["address"] = Address, ["state"] = State, ["lag"] = Lag, ["problems"] = problems };
        JsonObject json = Status is null ? new() { ["address"] = Address, ["state"] = State } : ToJson(Status);
        (json["problems"], json["name"], json["lag"]) = (problems, Name, Lag);
        return json;
    }

    private JsonObject ToJson(MemberStatus status) => new()
    {
        ["address"] = Address,
        ["id"] = status.Id,
        ["state"] = State,
        ["term"] = status.Term,
        ["applied"] = status.Applied,
        ["revision"] = status.Revision,
        ["size"] = status.Size,
        ["version"] = status.Version,
        ["digest"] = status.Digest,
        ["slowWriteMilliseconds"] = Report.SlowWriteMilliseconds,
        ["seesCopy"] = Report.SeesCopy,
        ["refusesPeer"] = Report.RefusesPeer,
        ["seesRivalHistory"] = Report.SeesRivalHistory,
        ["keepsDivergedFiles"] = Report.KeepsDivergedFiles,
        ["store"] = StoreReport.FiguresOf(Report),
        ["backups"] = BackupReport.FiguresOf(Report),
    };
}
