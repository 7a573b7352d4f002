using System.Text.Json;
using Hive.TestKit;

namespace Hive.EndToEnd.World;

/// <summary>Reads the output of etcdctl with <c>-w json</c>.</summary>
public static class Json
{
    /// <summary>The revision of the last change of an existing key.</summary>
    public static async Task<long> RevisionAsync(Etcdctl etcdctl, string key)
    {
        using JsonDocument json = JsonDocument.Parse(await etcdctl.MustAsync("get", key, "-w", "json"));
        return json.RootElement.GetProperty("kvs")[0].GetProperty("mod_revision").GetInt64();
    }
}
