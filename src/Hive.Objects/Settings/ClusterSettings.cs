using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Primitives;

namespace Hive.Objects;

/// <summary>
/// The settings of a cluster. The store has them under <see cref="HiveKeys.Settings"/>, as a JSON
/// object with the texts of those that were set. Names of later releases are kept.
/// </summary>
public sealed class ClusterSettings
{
    /// <summary>The route that serves the settings.</summary>
    public const string Route = "/hive/v1/settings";

    /// <summary>
    /// These are true in a new cluster. The record always has them, so only a record of an earlier release lacks one.
    /// There it is false, because that cluster's policies and workloads may rely on the earlier behaviour.
    /// </summary>
    private static readonly Setting[] OfNewClusters = [SettingTable.ControllerAccounts, SettingTable.SingleWriter];

    /// <summary>The settings of a new cluster.</summary>
    public static readonly ClusterSettings Defaults = new(ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal), []);

    /// <summary>The settings of a cluster that an earlier release has founded, until they are stored.</summary>
    public static readonly ClusterSettings Inherited =
        new(Read("{}"u8.ToArray()).Chosen.Add(SettingTable.FenceStatefulSets.Name, "true"), [])
        {
            IsInherited = true,
        };

    private readonly Dictionary<string, object> _values = new(StringComparer.Ordinal);

    private ClusterSettings(ImmutableSortedDictionary<string, string> chosen, List<string> problems)
    {
        Chosen = chosen;
        foreach (Setting setting in SettingTable.All)
        {
            if (!setting.TryRead(TextOf(setting), out object? value))
            {
                problems.Add($"{setting.Refusal(TextOf(setting))}. The default applies");
                Invariant.Check(setting.TryRead(setting.Default, out value));
            }
            _values[setting.Name] = value!;
        }
        Problems = [.. problems];
    }

    /// <summary>The settings that were set, by name.</summary>
    public ImmutableSortedDictionary<string, string> Chosen { get; }

    /// <summary>What is wrong with the stored record. Only a write through the etcd port can cause this.</summary>
    public ImmutableArray<string> Problems { get; }

    /// <summary>True while a queen of an earlier release may lead. Such a queen knows no settings.</summary>
    public bool IsInherited { get; private init; }

    /// <summary>The settings of a cluster without the record.</summary>
    /// <param name="isFounded">True if the store has the authority's certificate, which every release writes at its first start.</param>
    public static ClusterSettings Unstored(bool isFounded) => isFounded ? Inherited : Defaults;

    /// <summary>Reads the stored record. Never fails; see <see cref="Problems"/>.</summary>
    public static ClusterSettings Read(ReadOnlyMemory<byte> json)
    {
        var chosen = Defaults.Chosen.ToBuilder();
        try
        {
            using var document = DeepJson.Document(json);
            foreach (JsonProperty property in document.RootElement.EnumerateObject()) chosen[property.Name] = property.Value.ToString();
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return new(Defaults.Chosen, [$"the key {HiveKeys.Settings} does not hold a JSON object. The defaults apply"]);
        }
        foreach (Setting setting in OfNewClusters)
        {
            chosen.TryAdd(setting.Name, "false");
            if (chosen[setting.Name] == setting.Default) chosen.Remove(setting.Name);
        }
        return new(chosen.ToImmutable(), []);
    }

    public T Get<T>(Setting<T> setting) where T : notnull => (T)_values[setting.Name];

    /// <summary>The value as a user would write it.</summary>
    public string TextOf(Setting setting) => Chosen.GetValueOrDefault(setting.Name, setting.Default);

    /// <param name="text">A value that <see cref="Setting.Check"/> accepts. Null restores the default.</param>
    public ClusterSettings With(Setting setting, string? text) =>
        new(text is null ? Chosen.Remove(setting.Name) : Chosen.SetItem(setting.Name, Setting.Clean(text)), []);

    /// <summary>The value of the stored record.</summary>
    public byte[] ToJson()
    {
        var record = new JsonObject();
        foreach (Setting setting in OfNewClusters) record[setting.Name] = setting.Default;
        foreach (var (name, text) in Chosen) record[name] = text;
        return Encoding.UTF8.GetBytes(record.ToJsonString());
    }
}
