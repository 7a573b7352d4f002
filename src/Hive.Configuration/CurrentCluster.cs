using System.Globalization;
using System.Text;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Queen;
using Hive.Store;

namespace Hive.Configuration;

/// <summary>
/// The cluster file with the current members as queens. Joining machines get this version, so that
/// they also know queens that were added later.
/// </summary>
internal sealed class CurrentCluster(ClusterFile cluster, IQueen queen)
{
    /// <returns>The file, and whether it names all members: one that never ran has told no address.</returns>
    public (ClusterFile Cluster, bool IsComplete) Read()
    {
        StoreSnapshot now = queen.Store.Snapshot();
        QueenEntry?[] members = [.. queen.Status.Members.Select(member => EntryOf(member, now))];
        QueenEntry[] known = [.. members.OfType<QueenEntry>().OrderBy(entry => entry.Name, StringComparer.Ordinal)];
        return known.Length == 0 ? (cluster, false) : (cluster with { Queens = known }, known.Length == members.Length);
    }

    /// <summary>
    /// Null if the member is not in the file and is not running, so that its addresses are unknown.
    /// </summary>
    private QueenEntry? EntryOf(QueenMember member, StoreSnapshot now)
    {
        if (cluster.Queens.FirstOrDefault(entry => entry.Id == member.Id) is { } entered) return entered;
        if (member.Name.Length == 0 || member.PeerUrls.IsDefaultOrEmpty || member.ClientUrls.IsDefaultOrEmpty) return null;
        string? api = cluster.StoreOnly ? null : ApiOf(member, now);
        if (api is null && !cluster.StoreOnly) return null;
        return new QueenEntry
        {
            Name = member.Name,
            Peer = new Uri(member.PeerUrls[0]).Authority,
            Etcd = new Uri(member.ClientUrls[0]).Authority,
            Api = api,
            GivenId = member.Id.Value.ToString("x", CultureInfo.InvariantCulture),
        };
    }

    private static string? ApiOf(QueenMember member, StoreSnapshot now)
    {
        if (now.Get(Encoding.UTF8.GetBytes(HiveKeys.Queen(member.Id))) is not { } announced) return null;
        return QueenApiRecord.Read(announced.Value.Span).ToString();
    }
}
