using System.Globalization;
using Hive.Configuration;
using Hive.Objects;

namespace Hive.Hosting.AsEtcd;

/// <summary>The values of etcd's flags, from the command line and <c>ETCD_*</c> variables, or from a configuration file.</summary>
internal sealed class EtcdFlags
{
    private readonly Dictionary<string, (string Value, string Source)> _given = new(StringComparer.Ordinal);

    /// <summary>What was given and has no effect.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>The value of a flag, or its default.</summary>
    public string this[string name] => _given.TryGetValue(Known(name).Key, out var given) ? given.Value : Known(name).Default;

    /// <exception cref="UsageException">A flag is unknown, malformed or refused.</exception>
    public static EtcdFlags Read(IReadOnlyList<string> words, IReadOnlyDictionary<string, string> environment)
    {
        var flags = new EtcdFlags();
        flags.ReadWords(words);
        string[] variables = [.. environment.Where(one => one.Key.StartsWith("ETCD_", StringComparison.Ordinal) && one.Value.Length > 0)
            .Select(one => one.Key).Order(StringComparer.Ordinal)];
        if (flags.IsOn("version")) return flags;
        if ((flags.Has("config-file") ? flags["config-file"] : environment.GetValueOrDefault("ETCD_CONFIG_FILE")) is { Length: > 0 } file)
        {
            string[] shadowed = [.. flags._given.Values.Select(given => given.Source).Concat(variables)
                .Where(source => source is not ("--config-file" or "ETCD_CONFIG_FILE"))];
            flags = new EtcdFlags();
            if (shadowed.Length > 0) flags.Warnings.Add($"as in etcd, {file} replaces {string.Join(", ", shadowed)}");
            EtcdConfigFile.Read(file, flags);
        }
        else
        {
            foreach (string variable in variables) flags.ReadVariable(variable, environment[variable]);
        }
        flags.ReadGates();
        flags.DropNeedlessDiscovery();
        flags.CheckUse();
        return flags;
    }

    /// <summary>An empty value stands for the default.</summary>
    /// <param name="source">How the user wrote the flag, for messages.</param>
    public void Set(EtcdFlag flag, string value, string source)
    {
        // Earlier releases passed over the variables and keys with the names of 3.6, so a member that has them still starts.
        bool wasUnknown = flag.Name != flag.Key && source != $"--{flag.Name}";
        if (wasUnknown && IsMalformed(flag, value))
        {
            Warnings.Add($"{source} has no effect, because \"{value}\" is no valid value");
            return;
        }
        _given[flag.Key] = (value, source);
        if (value.Length == 0) _given.Remove(flag.Key);
        else if (flag.IsSwitch) _given[flag.Key] = (SwitchValue(value) ?? throw Wrong(flag.Name, "it needs true or false"), source);
    }

    /// <summary>Converts Go's spellings to <c>true</c> or <c>false</c>. Returns null for another text.</summary>
    public static string? SwitchValue(string text) => text switch
    {
        "1" or "t" or "T" or "true" or "TRUE" or "True" => "true",
        "0" or "f" or "F" or "false" or "FALSE" or "False" => "false",
        _ => null,
    };

    public bool Has(string name) => _given.ContainsKey(Known(name).Key);

    public bool IsOn(string name) => this[name] == "true";

    public string[] List(string name) => this[name].Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public long Number(string name, long least, long most) =>
        long.TryParse(this[name], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
        && number >= least && number <= most
            ? number
            : throw Wrong(name, string.Create(CultureInfo.InvariantCulture, $"Hive needs a number from {least} to {most}"));

    /// <summary>A duration in Go's form, such as <c>1h30m</c>.</summary>
    /// <param name="text">A part of the flag's value. Null: all of it.</param>
    public TimeSpan Span(string name, string? text = null) =>
        ParseSpan(text ?? this[name]) ?? throw Wrong(name, "it needs a duration such as 30s or 1h");

    /// <summary>An error that names the flag as the user wrote it, and its value.</summary>
    public UsageException Wrong(string name, string reason) =>
        new($"{(_given.TryGetValue(Known(name).Key, out var given) ? given.Source : "--" + name)} is \"{this[name]}\": {reason}");

    private static bool IsMalformed(EtcdFlag flag, string value)
    {
        if (value.Length == 0) return false;
        if (flag.IsSwitch) return SwitchValue(value) is null;
        return flag.Key == EtcdFlagTable.WatchProgress && ParseSpan(value) is null;
    }

    private static TimeSpan? ParseSpan(string text) => Duration.TryParse(text, out Duration span) && span.Nanoseconds >= 0
        ? TimeSpan.FromTicks(span.Nanoseconds / TimeSpan.NanosecondsPerTick)
        : null;

    private static EtcdFlag Known(string name) => EtcdFlagTable.Find(name) ?? throw Invariant.Fail($"no flag {name}");

    /// <summary>As in Go: one or two dashes, and the value after <c>=</c> or in the next word. The last value counts.</summary>
    private void ReadWords(IReadOnlyList<string> words)
    {
        for (int at = 0; at < words.Count; at++)
        {
            string[] parts = words[at].Split('=', 2);
            if (parts[0] is not ['-', _, ..] || EtcdFlagTable.Find(parts[0][(parts[0][1] == '-' ? 2 : 1)..]) is not { } flag)
            {
                throw new UsageException(
                    $"\"{parts[0]}\" is no flag of etcd 3.5 or 3.6. `hive etcd --help` lists them; a switch takes its value after =");
            }
            string value = parts.Length == 2 ? parts[1]
                : flag.IsSwitch ? "true"
                : ++at < words.Count ? words[at] : throw new UsageException($"--{flag.Name} needs a value");
            // An unset variable in a unit must not switch a check off.
            if (flag.IsSwitch && value.Length == 0) throw new UsageException($"--{flag.Name}= needs true or false");
            Set(flag, value, "--" + flag.Name);
        }
    }

    private void ReadVariable(string variable, string value)
    {
        // Images of etcd set ETCD_VERSION to a number.
        if (EtcdFlagTable.All.FirstOrDefault(known => known.Variable == variable) is not { Name: not "version" } flag)
        {
            Warnings.Add($"{variable} is no setting of etcd 3.5 or 3.6, and has no effect");
            return;
        }
        if (!_given.TryGetValue(flag.Key, out var given)) Set(flag, value, variable);
        else if (given.Source != $"--{flag.Name}") Warnings.Add($"{variable} has no effect, because {given.Source} is the same setting");
        else throw new UsageException($"both --{flag.Name} and {variable} are set; remove one of them");
    }

    private void ReadGates()
    {
        if (EtcdFeatureGates.Apply(this) is not { } problem) return;
        UsageException wrong = Wrong(EtcdFeatureGates.Flag, problem);
        if (IsOnCommandLine(EtcdFeatureGates.Flag)) throw wrong;
        // Earlier releases passed over this variable and key, so a member that has them still starts.
        Warnings.Add(wrong.Message);
    }

    /// <summary>
    /// Only a new member without a list of members needs discovery. Any other starts, as it did in
    /// earlier releases, which passed over the variable.
    /// </summary>
    private void DropNeedlessDiscovery()
    {
        const string Flag = "discovery-endpoints";
        if (!Has(Flag)) return;
        bool hasData = Directory.Exists(MemberIdentity.FolderIn(EtcdSettings.DataDir(this)));
        if (!hasData && !Has("initial-cluster")) return;
        Warnings.Add($"{_given[Flag].Source} has no effect, because this member knows its cluster");
        _given.Remove(Flag);
    }

    private bool IsOnCommandLine(string name) => _given[name].Source == $"--{name}";

    private void CheckUse()
    {
        EtcdFlag[] changed = [.. EtcdFlagTable.All.Where(flag => flag.Name == flag.Key && this[flag.Name] != flag.Default)];
        string[] refused = [.. changed.Where(flag => flag.Use == FlagUse.Refused).Select(flag => Wrong(flag.Name, flag.Note).Message)];
        if (refused.Length > 0) throw new UsageException(string.Join(". ", refused));
        string[] unused = [.. changed.Where(flag => flag.Use == FlagUse.Unused).GroupBy(flag => flag.Note, flag => _given[flag.Name].Source)
            .Select(same => $"{string.Join(", ", same)} ({same.Key})")];
        if (unused.Length > 0) Warnings.Add($"without effect in Hive: {string.Join("; ", unused)}");
    }
}
