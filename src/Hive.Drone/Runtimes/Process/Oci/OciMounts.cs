using System.Text.Json.Nodes;
using Hive.Images.Layers;
using static Hive.Drone.Runtimes.Process.Oci.OciJson;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>The mounts in the configuration of a container.</summary>
internal static class OciMounts
{
    /// <summary>The kernel's file systems, then the binds. A parent comes before the paths in it.</summary>
    public static JsonArray Of(ContainerSpec spec, ContainerPlace place)
    {
        HashSet<string> taken = [.. spec.Mounts.Select(mount => RootedPath.Clean(mount.Target))];
        // A pod that brings its own /dev also brings the file systems in it.
        bool IsFree(string target) =>
            !taken.Contains(target) && !(taken.Contains("/dev") && target.StartsWith("/dev/", StringComparison.Ordinal));
        string system = spec.Privileged ? "rw" : "ro";
        (string Target, string Type, string Options)[] kernel =
        [
            ("/proc", "proc", "nosuid,noexec,nodev"),
            ("/dev", "tmpfs", "nosuid,strictatime,mode=755,size=65536k"),
            ("/dev/pts", "devpts", "nosuid,noexec,newinstance,ptmxmode=0666,mode=0620,gid=5"),
            ("/dev/mqueue", "mqueue", "nosuid,noexec,nodev"),
            ("/sys", "sysfs", "nosuid,noexec,nodev," + system),
            ("/sys/fs/cgroup", "cgroup", "nosuid,noexec,nodev,relatime," + system),
        ];
        IEnumerable<(string Target, JsonObject Entry)> all = kernel.Where(mount => IsFree(mount.Target))
            .Select(mount => (mount.Target, Entry(mount.Target, mount.Type, mount.Type, mount.Options.Split(','))))
            .Concat(place.DefaultMounts.Where(mount => IsFree(mount.Target)).Concat(spec.Mounts).Select(Bind));
        // The image's volumes come first. A link can lead a volume of the pod into one of them, which must not cover it.
        var ofImage = place.DeclaredVolumes.OrderBy(mount => mount.Target.Length).Select(Bind);
        return Items(ofImage.Concat(all.OrderBy(mount => mount.Target.Count(c => c == '/'))).Select(mount => mount.Entry));
    }

    /// <summary>Mounts propagate only if the container's root lets them. Null: the runtime's default.</summary>
    public static string? RootPropagation(ContainerSpec spec) =>
        spec.Mounts.Any(mount => mount.Propagation == "rshared") ? "rshared"
        : spec.Mounts.Any(mount => mount.Propagation == "rslave") ? "rslave"
        : null;

    private static (string Target, JsonObject Entry) Bind(MountSpec mount)
    {
        string target = RootedPath.Clean(mount.Target);
        if (target.Length == 0) throw new ContainerRefusedException($"the volume {mount.Volume} cannot be mounted at /");
        string[] access = mount.RecursiveReadOnly ? ["ro", "rro"] : [mount.ReadOnly ? "ro" : "rw"];
        return (target, Entry(target, "bind", mount.Source, ["rbind", mount.Propagation ?? "rprivate", .. access]));
    }

    private static JsonObject Entry(string target, string type, string source, string[] options) =>
        new() { ["destination"] = target, ["type"] = type, ["source"] = source, ["options"] = Texts(options) };
}
