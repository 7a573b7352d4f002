using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Images.Layers;
using Hive.Images.Manifests;
using Hive.Platform;
using Hive.Primitives;
using static Hive.Drone.Runtimes.Process.Oci.OciJson;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>
/// The <c>config.json</c> of a container for crun and runc, as a pure function. It has no limits of
/// processor time and memory, because <see cref="ControlGroups"/> sets and changes those.
/// </summary>
internal static class OciConfiguration
{
    /// <exception cref="ContainerRefusedException">The container cannot be described.</exception>
    public static JsonObject Of(ContainerSpec spec, ImageDefaults image, ContainerPlace place)
    {
        IReadOnlyList<string> capabilities = Capabilities.Of(spec, place.AvailableCapabilities);
        var configuration = new JsonObject
        {
            ["ociVersion"] = "1.0.2",
            ["root"] = new JsonObject { ["path"] = place.Root, ["readonly"] = spec.ReadOnlyRoot },
            ["process"] = ProcessOf(spec, image, place, capabilities),
            ["mounts"] = OciMounts.Of(spec, place),
            ["linux"] = LinuxOf(spec, place, capabilities),
        };
        string? profile = spec.AppArmorProfile ?? (spec.Privileged ? null : place.DefaultProfile);
        if (profile is not (null or "unconfined")) configuration["process"]!["apparmorProfile"] = profile;
        if (place.Uts is not null) configuration["hostname"] = spec.Hostname;
        return configuration;
    }

    /// <summary>A further process in a container. It has the user, the variables and the restrictions of the first.</summary>
    public static JsonNode CommandOf(JsonNode configuration, IEnumerable<string> command, bool terminal)
    {
        JsonNode process = configuration["process"]!.DeepClone();
        string[] variables = [.. process["env"]!.AsArray().Select(line => (string)line!)];
        process["args"] = Texts(command);
        process["terminal"] = terminal;
        if (terminal && !variables.Any(line => line.StartsWith("TERM=", StringComparison.Ordinal)))
        {
            process["env"] = Texts([.. variables, "TERM=xterm"]);
        }
        return process;
    }

    private static JsonObject ProcessOf(ContainerSpec spec, ImageDefaults image, ContainerPlace place, IReadOnlyList<string> capabilities)
    {
        JsonArray Held() => Texts(capabilities.Select(name => "CAP_" + name));
        SortedDictionary<string, string> variables =
            ContainerProgram.Variables(spec, image, place.User.Home, givesAddress: place.Network is null);
        if (spec.Tty) variables.TryAdd("TERM", "xterm");
        string folder = RootedPath.Clean(spec.WorkingDirectory.Length > 0 ? spec.WorkingDirectory : image.WorkingDirectory);
        return new JsonObject
        {
            ["terminal"] = spec.Tty,
            ["user"] = new JsonObject
            {
                ["uid"] = place.User.User,
                ["gid"] = place.User.Group,
                ["additionalGids"] = Items(place.User.Groups.Select(group => JsonValue.Create(group))),
            },
            ["args"] = Texts(ContainerProgram.Command(spec, image)),
            ["env"] = Texts(variables.Select(variable => $"{variable.Key}={variable.Value}")),
            ["cwd"] = folder.Length > 0 ? folder : "/",
            // None is inheritable or ambient, so a user other than root gets only those of a program's file.
            ["capabilities"] = new JsonObject { ["bounding"] = Held(), ["effective"] = Held(), ["permitted"] = Held() },
            ["noNewPrivileges"] = spec.NoNewPrivileges,
            ["oomScoreAdj"] = spec.OutOfMemoryScore,
        };
    }

    private static JsonObject LinuxOf(ContainerSpec spec, ContainerPlace place, IReadOnlyList<string> capabilities)
    {
        bool isMasked = !spec.Privileged && !spec.UnmaskedProc;
        var linux = new JsonObject
        {
            ["cgroupsPath"] = place.ControlGroup,
            ["namespaces"] = Items(NamespacesOf(spec, place)),
            ["devices"] = Items(place.Devices.Select(given => NodeOf(given.Device))),
            ["resources"] = ResourcesOf(spec, place),
            ["sysctl"] = new JsonObject(SysctlsOf(place).Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value))),
            ["maskedPaths"] = Texts(isMasked ? KernelPaths.Hidden : []),
            ["readonlyPaths"] = Texts(isMasked ? KernelPaths.ReadOnly : []),
        };
        if (place.Users is { } users) (linux["uidMappings"], linux["gidMappings"]) = (MappingOf(users), MappingOf(users));
        if (OciMounts.RootPropagation(spec) is { } propagation) linux["rootfsPropagation"] = propagation;
        if (!spec.Privileged && place.HasSeccomp && spec.SeccompProfile != "")
        {
            linux["seccomp"] = spec.SeccompProfile is { } own ? ProfileIn(own) : DefaultSeccomp.For(capabilities, place.IsArm);
        }
        return linux;
    }

    private static JsonArray MappingOf(PodUsers users) =>
        Items([new JsonObject { ["containerID"] = 0, ["hostID"] = users.Root, ["size"] = PodUserIds.Count }]);

    private static IEnumerable<JsonObject> NamespacesOf(ContainerSpec spec, ContainerPlace place)
    {
        yield return new JsonObject { ["type"] = "mount" };
        if (place.Users is { } users) yield return new JsonObject { ["type"] = "user", ["path"] = users.Namespace };
        if (place.Processes is null && !spec.HostPid) yield return new JsonObject { ["type"] = "pid" };
        if (place.HasUnifiedControlGroups && !spec.Privileged) yield return new JsonObject { ["type"] = "cgroup" };
        (string, string?)[] joined = [("pid", place.Processes), ("network", place.Network), ("ipc", place.Ipc), ("uts", place.Uts)];
        foreach ((string type, string? path) in joined)
        {
            if (path is not null) yield return new JsonObject { ["type"] = type, ["path"] = path };
        }
    }

    /// <summary>In a network of its own, every user may listen on low ports and ping, as with Docker and containerd 2.</summary>
    private static Dictionary<string, string> SysctlsOf(ContainerPlace place)
    {
        var sysctls = new Dictionary<string, string>(place.Sysctls, StringComparer.Ordinal);
        if (place.Network is null) return sysctls;
        sysctls.TryAdd("net.ipv4.ip_unprivileged_port_start", "0");
        // The kernel refuses groups that a user namespace does not map.
        if (!place.IsInUserNamespace) sysctls.TryAdd("net.ipv4.ping_group_range", "0 2147483647");
        return sysctls;
    }

    /// <summary>Runtimes add the harmless devices, such as <c>/dev/null</c>, to these rules.</summary>
    private static JsonObject ResourcesOf(ContainerSpec spec, ContainerPlace place)
    {
        IEnumerable<JsonObject> given = spec.Privileged ? [] : place.Devices.Select(entry => new JsonObject
        {
            ["allow"] = true,
            ["type"] = entry.Device.IsBlock ? "b" : "c",
            ["major"] = entry.Device.Major,
            ["minor"] = entry.Device.Minor,
            ["access"] = entry.ReadOnly ? "rm" : "rwm",
        });
        return new JsonObject { ["devices"] = Items([new JsonObject { ["allow"] = spec.Privileged, ["access"] = "rwm" }, .. given]) };
    }

    private static JsonObject NodeOf(DeviceFile device) => new()
    {
        ["path"] = device.Path,
        ["type"] = device.IsBlock ? "b" : "c",
        ["major"] = device.Major,
        ["minor"] = device.Minor,
        ["fileMode"] = (int)device.Mode,
        ["uid"] = device.User,
        ["gid"] = device.Group,
    };

    /// <summary>Runtimes take a profile without a default action for none at all.</summary>
    private static JsonObject ProfileIn(string json)
    {
        try
        {
            return DeepJson.Parse(json) is JsonObject profile && profile["defaultAction"] is not null
                ? profile
                : throw new ContainerRefusedException("the seccomp profile has no defaultAction");
        }
        catch (JsonException malformed)
        {
            throw new ContainerRefusedException($"the seccomp profile is no JSON: {malformed.Message}");
        }
    }
}
