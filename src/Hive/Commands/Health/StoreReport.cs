using System.Text.Json.Nodes;
using Hive.Diagnoses;
using Hive.Store;

namespace Hive.Commands.Health;

/// <summary>What <c>hive status</c> and <c>hive doctor</c> say about the store's quota.</summary>
internal sealed record StoreReport(StoreSpace Space)
{
    public bool IsFull => Space.Level >= SpaceLevel.Full;

    public Finding Judge() => Finding.Of("store", Vitals.OfStore(Space));

    /// <summary>One queen's figures. Null if its release has no quota.</summary>
    public static JsonObject? FiguresOf(MemberReport report) =>
        report.Store is { Quota: > 0 } store ? new JsonObject { ["used"] = store.Used, ["quota"] = store.Quota } : null;

    /// <summary>The report of the queen whose store is fullest. Null if none has a quota.</summary>
    public static StoreReport? Of(QueenRow[] queens) => queens.Select(queen => queen.Report.Store).OfType<QuotaReport>()
        .Where(store => store.Quota > 0)
        .Select(store => new StoreReport(new StoreSpace(store.Used, 0, store.Quota)))
        .MaxBy(report => (double)report.Space.Used / report.Space.Quota);
}
