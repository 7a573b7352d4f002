using System.Security.Cryptography;
using System.Text;

namespace Hive.Runner;

/// <summary>A check that is too slow for every run.</summary>
/// <param name="Seconds">An estimate of its time on two cores.</param>
internal sealed record Lot(string Name, int Seconds);

/// <summary>Lets the hash of a commit choose some checks. Pure.</summary>
internal static class Draw
{
    /// <summary>Shuffles the lots by the hash, and takes each one that still fits into the budget.</summary>
    public static List<Lot> Choose(string commit, IEnumerable<Lot> lots, int budgetSeconds)
    {
        List<Lot> chosen = [];
        int left = budgetSeconds;
        foreach (Lot lot in lots.OrderBy(lot => PlaceOf(commit, lot), StringComparer.Ordinal))
        {
            if (lot.Seconds > left) continue;
            chosen.Add(lot);
            left -= lot.Seconds;
        }
        return chosen;
    }

    private static string PlaceOf(string commit, Lot lot) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{commit} {lot.Name}")));
}
