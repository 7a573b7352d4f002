using System.Globalization;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>The user and the groups of a container's processes.</summary>
/// <param name="Groups">All groups, the primary one included.</param>
internal sealed record ContainerUser(uint User, uint Group, IReadOnlyList<uint> Groups, string Home)
{
    /// <summary>
    /// The pod's user replaces the image's user with its group. Without a group, the user's own one
    /// in <c>/etc/passwd</c> counts, or 0.
    /// </summary>
    /// <param name="imageUser"><c>USER</c> or <c>USER:GROUP</c>, each a name or a number. Empty means root.</param>
    /// <param name="passwd">The text of the image's <c>/etc/passwd</c>.</param>
    /// <param name="groups">The text of the image's <c>/etc/group</c>.</param>
    /// <exception cref="ContainerRefusedException">The image names a user or group that it does not have.</exception>
    public static ContainerUser Of(ContainerSpec spec, string imageUser, string passwd, string groups)
    {
        if (spec.HasNamedUser) imageUser = spec.ImageUser;
        string[] named = spec.User is { } number ? [number.ToString(CultureInfo.InvariantCulture)] : imageUser.Split(':', 2);
        string user = named[0].Length > 0 ? named[0] : "0";
        string[]? account = Entries(passwd).FirstOrDefault(entry => Id(user) is { } id ? Id(entry[2]) == id : entry[0] == user);
        uint uid = Id(user) ?? Id(account?[2]) ?? throw Unknown("user", user, "passwd");
        uint gid = (uint?)spec.Group ?? (named is [_, { Length: > 0 } group]
            ? Id(group) ?? Id(Entries(groups).FirstOrDefault(entry => entry[0] == group)?[2]) ?? throw Unknown("group", group, "group")
            : Id(account?.ElementAtOrDefault(3)) ?? 0);
        IEnumerable<uint> memberships = spec.StrictGroups || account is null ? [] : Entries(groups)
            .Where(entry => entry.Length > 3 && entry[3].Split(',').Contains(account[0])).Select(entry => Id(entry[2]) ?? gid);
        return new ContainerUser(uid, gid,
            [.. memberships.Concat(spec.SupplementalGroups.Select(g => (uint)g)).Append(gid).Distinct().Order()],
            account?.ElementAtOrDefault(5) is { Length: > 0 } home ? home : "/");
    }

    private static IEnumerable<string[]> Entries(string text) =>
        text.Split('\n').Select(line => line.Trim().Split(':')).Where(entry => entry.Length > 2 && !entry[0].StartsWith('#'));

    /// <summary>Larger numbers are no ids, because some programs would read them as negative or as 0.</summary>
    private static uint? Id(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int id) ? (uint)id : null;

    private static ContainerRefusedException Unknown(string kind, string name, string file) =>
        new($"the image runs as the {kind} \"{name}\", which its /etc/{file} does not have; set runAsUser and runAsGroup");
}
