using Hive.Api.Protocol;

namespace Hive.Api.Http;

/// <summary>The copy of the cluster that a request addresses.</summary>
/// <param name="IsHistory">True for a past state; <paramref name="Name"/> is then a revision, a
/// time or an age. False for the branch with this name.</param>
public sealed record ClusterCopy(bool IsHistory, string Name)
{
    /// <summary>
    /// True if the request asks for all kept versions of one object:
    /// <c>/history/api/v1/namespaces/default/pods/web</c>.
    /// </summary>
    public bool IsEveryVersion => IsHistory && Name.Length == 0;

    private const string History = "/history/";
    private const string Branches = "/branches/";

    /// <summary>
    /// Splits a path such as <c>/history/10m/api/v1/pods</c> into the copy and the remaining path.
    /// Null if the path addresses the cluster itself.
    /// </summary>
    public static ClusterCopy? Split(ref string path)
    {
        bool isHistory = path.StartsWith(History, StringComparison.Ordinal);
        if (!isHistory && !path.StartsWith(Branches, StringComparison.Ordinal)) return null;
        int begin = isHistory ? History.Length : Branches.Length;
        if (isHistory && RequestTarget.Parse(path[(begin - 1)..]) is not null)
        {
            path = path[(begin - 1)..];
            return new ClusterCopy(isHistory, "");
        }
        int end = path.IndexOf('/', begin);
        // A path without anything after the name addresses the branch itself.
        if (end < 0 && !isHistory) return null;
        string name = end < 0 ? path[begin..] : path[begin..end];
        path = end < 0 ? "/" : path[end..];
        return new ClusterCopy(isHistory, name);
    }
}
