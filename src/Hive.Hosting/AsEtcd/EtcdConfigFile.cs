using System.Text.Json.Nodes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Platform;

namespace Hive.Hosting.AsEtcd;

/// <summary>The YAML file of <c>--config-file</c>. Its keys are the names of the flags, except in four sections.</summary>
internal static class EtcdConfigFile
{
    private static readonly YamlBounds Bounds = new(Nodes: 10_000, ObjectLimits.Depth, Characters: 1 << 20);

    /// <summary>The sections, with what the flags of their keys begin.</summary>
    private static readonly Dictionary<string, string> Sections = new(StringComparer.Ordinal)
    {
        ["client-transport-security"] = "",
        ["peer-transport-security"] = "peer-",
        ["socket-options"] = "socket-",
        ["discovery-config"] = "discovery-",
    };

    private static readonly Dictionary<string, string> OtherNames = new(StringComparer.Ordinal)
    {
        ["allowed-hostname"] = "client-cert-allowed-hostname",
        ["peer-allowed-cn"] = "peer-cert-allowed-cn",
        ["peer-allowed-hostname"] = "peer-cert-allowed-hostname",
        ["experimental-snapshot-catch-up-entries"] = "experimental-snapshot-catchup-entries",
    };

    /// <exception cref="UsageException">The file cannot be read, or a value has the wrong form.</exception>
    public static void Read(string file, EtcdFlags flags)
    {
        YamlDocuments read;
        try
        {
            read = YamlReader.Read(UserFile.Read(file), Bounds);
        }
        catch (UserFileException unreadable)
        {
            throw new UsageException($"the configuration file {file} cannot be read: {unreadable.Reason}");
        }
        if (read.Error is { } error) throw new UsageException($"{file}, line {error.Line}: {error.Message}");
        if (read.Documents.OfType<JsonNode>().ToArray() is not [JsonObject settings])
        {
            throw new UsageException($"{file} must be one YAML mapping with etcd's settings, such as `name: first`");
        }
        foreach ((string key, JsonNode? value) in settings)
        {
            if (!Sections.TryGetValue(key, out string? prefix)) Set(flags, key, value, $"{key} in {file}");
            else if (value is JsonObject section)
            {
                foreach ((string inner, JsonNode? one) in section) Set(flags, prefix + inner, one, $"{key}.{inner} in {file}");
            }
            else if (value is not null) throw new UsageException($"{key} in {file} must be a mapping");
        }
    }

    private static void Set(EtcdFlags flags, string name, JsonNode? value, string source)
    {
        // etcd 3.6 has the addresses of its discovery one level deeper.
        if (name == "discovery-client" && value is JsonObject client) (name, value) = ("discovery-endpoints", client["endpoints"]);
        string text = value switch
        {
            JsonObject => throw new UsageException($"{source} must not be a mapping"),
            JsonArray list => string.Join(',', list),
            _ => $"{value}",
        };
        if (EtcdFlagTable.Find(OtherNames.GetValueOrDefault(name, name)) is not { Name: not ("version" or "config-file") } flag)
        {
            // etcd passes over such keys. One that was meant to restrict access must not be lost without a word.
            if (text.Length > 0) flags.Warnings.Add($"{source} is no setting of etcd 3.5 or 3.6, and has no effect");
            return;
        }
        // In the file, this duration is a number of nanoseconds.
        bool isNanoseconds = flag.Key == EtcdFlagTable.WatchProgress && text.Length > 0 && text.All(char.IsAsciiDigit);
        flags.Set(flag, isNanoseconds ? text + "ns" : text, source);
    }
}
