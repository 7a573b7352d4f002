using System.Globalization;

namespace Hive.Configuration;

/// <summary>
/// The form of <see cref="ClusterFile.RestoredAs"/> on a machine that has missed the restore. Such a
/// machine learns only the cluster's id, and not the text from which the id was derived.
/// </summary>
internal static class AdoptedIdentity
{
    private const string Prefix = "id:";

    public static string Of(ClusterId cluster) => Prefix + cluster.Value.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>Returns null if the text has another form.</summary>
    public static ulong? Parse(string? restoredAs) =>
        restoredAs?.StartsWith(Prefix, StringComparison.Ordinal) == true ? QueenEntry.ParseId(restoredAs[Prefix.Length..]) : null;
}
