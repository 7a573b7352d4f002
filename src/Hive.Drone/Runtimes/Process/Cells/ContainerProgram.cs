using Hive.Images.Manifests;

namespace Hive.Drone.Runtimes.Process.Cells;

/// <summary>The command and the variables of a container, from its pod and its image.</summary>
internal static class ContainerProgram
{
    public const string UsualPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>A command in the pod also replaces the image's arguments.</summary>
    public static IReadOnlyList<string> Command(ContainerSpec spec, ImageDefaults image) => spec.Command.IsEmpty
        ? [.. image.Entrypoint, .. spec.Arguments.IsEmpty ? image.Arguments : spec.Arguments]
        : [.. spec.Command, .. spec.Arguments];

    /// <summary>The pod's variables win over the image's, and those over the defaults.</summary>
    /// <param name="givesAddress">Adds <c>POD_IP</c>, on which programs listen if the pod has no network of its own.</param>
    public static SortedDictionary<string, string> Variables(ContainerSpec spec, ImageDefaults image, string home, bool givesAddress)
    {
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = UsualPath,
            ["HOSTNAME"] = spec.Hostname,
            ["HOME"] = home,
        };
        foreach (string line in image.Environment)
        {
            if (line.Split('=', 2) is [{ Length: > 0 } name, var value]) values[name] = value;
        }
        if (givesAddress && spec.Sandbox.Address is { } address) values["POD_IP"] = address;
        foreach ((string name, string value) in spec.Environment) values[name] = value;
        return values;
    }
}
