using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Commands.Health;
using Hive.Configuration;
using Hive.Context;
using Hive.Terminal;

namespace Hive.Commands.Members;

/// <summary>All members at one moment: their data in the cluster, and the status that each reports.</summary>
internal sealed class MemberTable
{
    private const string NotStarted = "not started", NotAnswering = "not answering";

    private readonly IReadOnlyList<(EtcdMember Member, QueenRow? Status)> _rows;

    private MemberTable(IReadOnlyList<(EtcdMember, QueenRow?)> rows) => _rows = rows;

    /// <summary>Reads the list of members, then the status of all of them in parallel.</summary>
    /// <param name="entered">Returns the queens of the cluster file. Called only if a member has
    /// never run, because its name is then known only there.</param>
    /// <exception cref="MemberCommandException">No quorum answers.</exception>
    public static async Task<MemberTable> ReadAsync(
        EtcdClient client, ClientProfile profile, Func<IReadOnlyList<QueenEntry>> entered, CancellationToken cancellation)
    {
        EtcdMembersAnswer answer = await client.MembersAsync(cancellation);
        if (answer.Error is { } error)
        {
            throw new MemberCommandException(
                $"cannot read the list of members: {error}. `hive status` shows which queens answer. If most of them are lost permanently, see `hive recover --help`");
        }
        IReadOnlyList<QueenEntry> queens = answer.Members.All(m => m.Name.Length > 0) ? [] : entered();
        EtcdMember[] members = [.. answer.Members.Select(
            m => m.Name.Length > 0 ? m : m with { Name = queens.FirstOrDefault(q => q.Id.Value == m.Id)?.Name ?? "" })];
        string[] addresses = [.. members.SelectMany(m => m.ClientUrls.Take(1))];
        QueenRow[] told = await StatusCommand.QueensAsync(profile with { Etcd = addresses }, cancellation);
        QueenRow?[] states = [.. members.Select(m => m.ClientUrls is [var url, ..] ? told[addresses.IndexOf(url)] : null)];
        return new MemberTable([.. members.Zip(states).OrderBy(m => m.First.Name, StringComparer.Ordinal).ThenBy(m => m.First.Id)]);
    }

    public IEnumerable<EtcdMember> Members => _rows.Select(r => r.Member);

    /// <summary>Finds a member by name or id.</summary>
    /// <exception cref="MemberCommandException">There is none.</exception>
    public EtcdMember Find(string nameOrId)
    {
        EtcdMember[] found = [.. Members.Where(m => m.Name == nameOrId || Id(m.Id) == nameOrId)];
        return found.Length == 1 ? found[0] : throw new MemberCommandException(
            $"{(found.Length == 0 ? "no member is" : "several members are")} called \"{nameOrId}\"; there are: {string.Join(", ", Members.Select(Title))}");
    }

    /// <summary>Name and id of a member, for messages. Only the id if it has never run.</summary>
    public static string Title(EtcdMember member) => member.Name.Length > 0 ? $"{member.Name} ({Id(member.Id)})" : Id(member.Id);

    public static string Id(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>The state: leader, follower, learner, not started, or not answering.</summary>
    public string StateOf(ulong id)
    {
        (EtcdMember member, QueenRow? status) = Row(id);
        if (status is null) return NotStarted;
        return member.IsLearner && status.State == "follower" ? "learner" : status.State;
    }

    public bool Answers(ulong id) => StateOf(id) is not (NotStarted or NotAnswering);

    /// <summary>Index of the last entry that the member has applied. Null if it does not report it.</summary>
    public long? AppliedBy(ulong id) => Row(id).Status?.Applied;

    /// <summary>The highest applied index of all members.</summary>
    public long Furthest => _rows.Max(r => AppliedBy(r.Member.Id) ?? 0);

    public JsonArray ToJson() => new([.. _rows.Select(r => (JsonNode)ToJson(r.Member))]);

    public void Print(TextWriter output) =>
        Output.Columns(output, ["ID", "NAME", "STATE", "PEER", "ETCD", "APPLIED", "BEHIND"], [.. Members.Select(Cells)]);

    private string[] Cells(EtcdMember member) =>
    [
        Id(member.Id), member.Name, StateOf(member.Id), string.Join(',', member.PeerUrls), string.Join(',', member.ClientUrls),
        $"{AppliedBy(member.Id)}", $"{LagOf(member.Id)}",
    ];

    private JsonObject ToJson(EtcdMember member) => new()
    {
        ["id"] = Id(member.Id),
        ["name"] = member.Name,
        ["state"] = StateOf(member.Id),
        ["votes"] = !member.IsLearner,
        ["peer"] = new JsonArray([.. member.PeerUrls.Select(u => (JsonNode)u)]),
        ["etcd"] = new JsonArray([.. member.ClientUrls.Select(u => (JsonNode)u)]),
        ["applied"] = AppliedBy(member.Id),
        ["behind"] = LagOf(member.Id),
    };

    private long? LagOf(ulong id) => Furthest - AppliedBy(id);

    private (EtcdMember Member, QueenRow? Status) Row(ulong id)
    {
        foreach (var row in _rows)
        {
            if (row.Member.Id == id) return row;
        }
        throw new MemberCommandException($"member {Id(id)} does not exist any more");
    }
}
