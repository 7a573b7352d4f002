using System.Globalization;

namespace Hive.Drone.Usage;

/// <summary>A claim, volume or pod, with what it takes of one disk.</summary>
public sealed record DiskUser(string Name, long Bytes, long Inodes)
{
    private const int MostNamed = 3;

    /// <summary>Names the largest users of bytes and of inodes. Everything that no user explains counts as one more.</summary>
    /// <param name="used">The use of the whole disk.</param>
    public static string Describe(string folder, (long Bytes, long Inodes) used, IReadOnlyList<DiskUser> users)
    {
        var rest = new DiskUser("images and other files",
            used.Bytes - users.Sum(user => user.Bytes), used.Inodes - users.Sum(user => user.Inodes));
        string Largest(Func<DiskUser, long> amount, Func<long, string> show) => string.Join(", ", users.Append(rest)
            .Where(user => amount(user) > 0).OrderByDescending(amount).Take(MostNamed)
            .Select(user => $"{user.Name} ({show(amount(user))})"));

        string inodes = Largest(user => user.Inodes, count => count.ToString(CultureInfo.InvariantCulture));
        return $"the disk of {folder} is almost full. Most bytes: {Largest(user => user.Bytes, Size)}. Most inodes: {inodes}";
    }

    private static string Size(long bytes)
    {
        (int shift, string unit) = bytes >= 10L << 30 ? (30, "Gi") : bytes >= 1 << 20 ? (20, "Mi") : (10, "Ki");
        return (bytes >> shift).ToString(CultureInfo.InvariantCulture) + unit;
    }
}
