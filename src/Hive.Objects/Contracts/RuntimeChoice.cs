namespace Hive.Objects.Contracts;

/// <summary>The container runtime that a drone uses.</summary>
public enum RuntimeChoice
{
    /// <summary>Docker if an engine answers, otherwise plain processes.</summary>
    Auto,
    Docker,
    Containerd,
    Process,
}

/// <summary>The values of <c>runtime</c> in the cluster file.</summary>
public static class RuntimeNames
{
    public static IReadOnlyList<string> All { get; } = [.. Enum.GetValues<RuntimeChoice>().Select(Of)];

    public static string Of(RuntimeChoice runtime) => runtime.ToString().ToLowerInvariant();

    /// <summary>Returns null for an unknown name.</summary>
    public static RuntimeChoice? Find(string? name) =>
        Enum.GetValues<RuntimeChoice>().Where(runtime => Of(runtime) == name).Cast<RuntimeChoice?>().FirstOrDefault();
}
