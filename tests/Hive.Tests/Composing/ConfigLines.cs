using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Compose;

namespace Hive.Tests.Composing;

/// <summary>Writes a project as sorted lines, in which Hive's reading and <c>docker compose config</c> are equal.</summary>
internal static class ConfigLines
{
    public const string Refused = "refused";

    public static string Of(SampleProject sample) => sample.Read() is { } project ? Of(project.ToJson(), sample.Folder) : Refused;

    public static string Of(JsonObject project, string folder)
    {
        // Docker Compose prints the name that a network or volume would have in its engine.
        bool IsEngineName(string line) =>
            line.Split('.') is [not "services", var key, var rest] && rest == $"name = {project["name"]}_{key}";

        IEnumerable<string> lines = Lines(project, []).Where(line => !IsEngineName(line)).Order(StringComparer.Ordinal);
        return string.Join('\n', lines).Replace(folder, "FOLDER", StringComparison.Ordinal);
    }

    private static IEnumerable<string> Lines(JsonNode? value, string[] path) => (value, path) switch
    {
        (_, [.., ['x', '-', ..]]) => [],
        (null or JsonObject { Count: 0 }, ["services", _, "networks" or "environment", _]) => [string.Join('.', path)],
        (JsonArray { Count: 0 }, [.., "command" or "entrypoint"]) => [string.Join('.', path)],
        (null, _) => [],
        (JsonObject fields, _) => fields.SelectMany(field => Lines(field.Value, [.. path, field.Key])),
        (JsonArray hosts, [.., "extra_hosts"]) => hosts.SelectMany(host => Lines(host, path)),
        (JsonArray items, _) => items.SelectMany((item, index) => Lines(item, [.. path, $"{index}"])),
        _ => [$"{string.Join('.', path)} = {Show(new Element(default) { Scalar = $"{value}" }, path[^1])}"],
    };

    /// <summary>Docker Compose prints amounts in their plain form, so this also compares how Hive reads their units.</summary>
    private static string Show(Element value, string key) => key switch
    {
        "memory" or "mem_limit" or "mem_reservation" or "shm_size" or "size" => value.AsBytes().ToString(CultureInfo.InvariantCulture),
        "interval" or "timeout" or "start_period" or "stop_grace_period" => $"{value.AsSeconds()}s",
        "cpus" => $"{value.AsMilliCpus()}m",
        "tty" or "init" => $"{value.IsOn()}",
        _ when value.Text.Length == 0 || value.Text.Any(char.IsWhiteSpace) => $"<{value.Text.ReplaceLineEndings("<newline>")}>",
        _ => value.Text,
    };
}
