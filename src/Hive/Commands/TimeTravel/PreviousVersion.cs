using System.Text.Json.Nodes;
using Hive.Configuration;
using Hive.Context;

namespace Hive.Commands.TimeTravel;

/// <summary>Finds the point in time for a rollback without <c>--to</c>.</summary>
internal static class PreviousVersion
{
    /// <summary>Returns the revision before an object's last change. Scaling does not count, because an autoscaler does it too.</summary>
    /// <exception cref="UsageException">The history has no earlier version.</exception>
    public static async Task<string> FindAsync(CommandContext context, ObjectKey key, CancellationToken cancellation)
    {
        string history = ShellCommand.Cite($"hive history {key.Words}");
        if (key.IsNamespace) throw new UsageException($"the rollback of a namespace needs --to; {history} shows its changes");
        string query = HistoryCommand.SelectionOf(key);
        JsonObject timeline = RefusalException.Demand(await HistoryCommand.ReadEntriesAsync(context, query, limit: 0, cancellation));
        JsonObject? last = timeline["entries"]!.AsArray().OfType<JsonObject>().FirstOrDefault(IsVersion);
        if (last is null || $"{last["type"]}" == "created")
        {
            throw new UsageException($"the history has no earlier version of {key}; {history} shows what it has");
        }
        return $"{(long)last["revision"]! - 1}";
    }

    private static bool IsVersion(JsonObject entry) => $"{entry["type"]}" switch
    {
        "created" or "deleted" => true,
        "changed" => entry["changes"] is not JsonArray { Count: 1 } changes || $"{changes[0]?["path"]}".TrimStart('.') != "spec.replicas",
        _ => false,
    };
}
