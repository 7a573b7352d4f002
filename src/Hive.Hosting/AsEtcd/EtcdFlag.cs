namespace Hive.Hosting.AsEtcd;

/// <summary>What Hive does with a flag of etcd that differs from its default.</summary>
internal enum FlagUse
{
    Honoured,

    /// <summary>It tunes something that Hive does not have. One warning names it.</summary>
    Unused,

    /// <summary>The member does not start.</summary>
    Refused,
}

/// <summary>A flag of etcd 3.5 or 3.6.</summary>
/// <param name="Default">etcd's default. <c>true</c> or <c>false</c> makes the flag a switch,
/// which takes a value only after <c>=</c>.</param>
/// <param name="Note">What differs from etcd, or why the flag is unused or refused.</param>
internal sealed record EtcdFlag(string Name, string Default, FlagUse Use, string Note)
{
    public bool IsSwitch => Default is "true" or "false";

    /// <summary>The name under which the value is kept. For a flag with two names, it is that of etcd 3.5.</summary>
    public string Key { get; init; } = Name;

    public string Variable => "ETCD_" + Name.ToUpperInvariant().Replace('-', '_');
}
