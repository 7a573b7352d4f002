using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;

namespace Hive.Commands;

/// <summary>Sets the replicas of a workload, also if the leader stalls during the write.</summary>
internal static class Scaling
{
    private const int TimedOut = 504;

    /// <summary>After an unknown outcome, reads the scale, and writes once more if it has another number.</summary>
    public static async Task<ApiAnswer> SetAsync(int replicas, Func<Task<ApiAnswer>> read, Func<JsonObject, Task<ApiAnswer>> write)
    {
        var patch = new JsonObject { ["spec"] = new JsonObject { ["replicas"] = replicas } };
        ApiAnswer first = await write(patch);
        if (first.Fate != Fate.Unknown && first.Code != TimedOut) return first;
        ApiAnswer present = await read();
        if (!present.Ok) return first;
        return ((int?)present.Body?["spec"]?["replicas"] ?? 0) == replicas ? present : await write(patch);
    }
}
