namespace Hive.Compose;

/// <summary>Gives a service's pod its volumes and mounts.</summary>
internal sealed class PodVolumes(ServiceScope service, Storage storage)
{
    private readonly SortedDictionary<string, Volume> _volumes = new(StringComparer.Ordinal);
    private readonly List<VolumeMount> _mounts = [], _filled = [];

    public void Translate()
    {
        foreach (Mount mount in storage.MountsOf(service)) Add(mount);
        foreach (Element device in service.Source.ItemsOf("devices")) AddDevice(device);
        foreach (Element folder in service.Source.ItemsOf("tmpfs")) AddTmpfs(folder);
        if (service["shm_size"] is { } size) Add(InMemory(size), new() { MountPath = "/dev/shm" });
        foreach (Element secret in service.Source.ItemsOf("secrets")) Add(FileVolumes.OfSecret(service, secret));
        foreach (Element config in service.Source.ItemsOf("configs")) Add(FileVolumes.OfConfig(service, config));

        // A folder must be mounted before those inside it.
        service.Container = service.Container with { VolumeMounts = [.. _mounts.OrderBy(one => one.MountPath, StringComparer.Ordinal)] };
        service.Pod = service.Pod with { Volumes = [.. _volumes.Values] };
        ImageFill.Add(service, [.. _filled.DistinctBy(one => one.Name).OrderBy(one => one.Name, StringComparer.Ordinal)]);
        JoinGroup();
        CheckChoices();
    }

    private void CheckChoices()
    {
        Element? unused = service.Option("mounts")?.Mapping?.Values.FirstOrDefault(choice => !choice.IsRead);
        if (unused is not null) throw unused.Mistake("the service mounts no path of the machine there. Name the path in the container");
        if (service.Option("mounts") is { Mapping: null } other) throw other.Mistake("must be a mapping, such as {/data: volume}");
    }

    private void Add(Mount mount)
    {
        var place = new VolumeMount { MountPath = mount.Target, ReadOnly = mount.IsReadOnly };
        switch (mount.Form)
        {
            case BindForm.Node:
                Add(new Volume { HostPath = new() { Path = mount.Source } }, place with { MountPropagation = PropagationOf(mount) });
                break;
            case BindForm.Files:
                Add(FileVolumes.OfBind(service, mount));
                break;
            case BindForm.Layer:
                Add(FileVolumes.OfLargeBind(service, mount, storage.NameOfCopy(mount)));
                break;
            case BindForm.Volume:
                bool isFile = service.Project.Source.Files.KindOf(mount.Source) == PathKind.File;
                Add(Claimed(mount), place with { SubPath = isFile ? Path.GetFileName(mount.Source) : "" });
                break;
            case BindForm.Skip:
                mount.Written.Remove("bind");
                break;
            default:
                AddVolume(mount, place);
                break;
        }
    }

    private void AddVolume(Mount mount, VolumeMount place)
    {
        if (mount.Written.Require("type").Text == "tmpfs")
        {
            if (mount.Written["tmpfs"]?["mode"] is { } mode) service.Remarks.Warn(mode, "has no effect: all users may write there");
            Add(InMemory(mount.Written["tmpfs"]?["size"]), place);
            return;
        }
        if (mount.Written["bind"] is { } bind) service.Remarks.Warn(bind.Place, "volumes: the node decides how a named volume is mounted");
        mount.Written.Remove("bind");
        Element? options = mount.Written["volume"];
        place = place with { SubPath = options?["subpath"]?.Text ?? "" };
        Add(mount.Claim is null ? new Volume { EmptyDir = new() } : Claimed(mount), place);
        if (!(options?["nocopy"]).IsOn() && place.SubPath.Length == 0) _filled.Add(_mounts[^1]);
    }

    private void Add((Volume Volume, VolumeMount Place) files) => Add(files.Volume, files.Place);

    private void Add(Volume volume, VolumeMount place)
    {
        string identity = volume.PersistentVolumeClaim?.ClaimName ?? place.MountPath;
        string name = $"{ComposeNames.Of(Path.GetFileName(identity))}-{ComposeNames.Hash(identity)}";
        if (_mounts.Any(other => other.MountPath == place.MountPath)) throw service.Source.Mistake($"mounts {place.MountPath} twice");
        _volumes[name] = volume with { Name = name };
        _mounts.Add(place with { Name = name });
    }

    private static Volume Claimed(Mount mount)
    {
        Invariant.Check(mount.Claim is not null);
        return new() { PersistentVolumeClaim = new() { ClaimName = mount.Claim } };
    }

    private static Volume InMemory(Element? size) =>
        new() { EmptyDir = new() { Medium = "Memory", SizeLimit = size is null ? null : Quantity.FromBytes(size.AsBytes()) } };

    private static string? PropagationOf(Mount mount) => mount.Written["bind"]?["propagation"]?.Text switch
    {
        "slave" or "rslave" => MountPropagationMode.HostToContainer,
        "shared" or "rshared" => MountPropagationMode.Bidirectional,
        _ => null,
    };

    private void AddTmpfs(Element folder)
    {
        string[] parts = folder.Text.Split(':', ',');
        Element? size = null;
        foreach (string option in parts.Skip(1).Except(["rw", "ro", "exec"]))
        {
            if (option.Split('=') is ["size", var bytes]) size = folder.NewText(bytes);
            else service.Remarks.Warn(folder, $"the option {option} has no effect");
        }
        Add(InMemory(size), new() { MountPath = LongForms.CleanPath(parts[0]), ReadOnly = parts.Contains("ro") });
    }

    private void AddDevice(Element device)
    {
        string source = device.Require("source").Text, target = device["target"]?.Text ?? source;
        // A privileged container may do everything with every device.
        device.Remove("permissions");
        BindForm? chosen = BindRules.ChosenBy(service, target);
        if (chosen == BindForm.Skip) return;
        if (chosen == BindForm.Node && service["privileged"].IsOn())
        {
            Add(new Volume { HostPath = new() { Path = source } }, new() { MountPath = target });
            return;
        }
        service.Remarks.Stop(device, $"only a privileged container can use {source} of its node. "
            + $"Add privileged: true and {BindRules.Choice(target, "node")}, or choose skip");
    }

    /// <summary>One claim draws its pods to its node. Several claims could be made on different nodes without this.</summary>
    private void JoinGroup()
    {
        List<ServiceScope> group = storage.GroupOf(service);
        string[] claims = storage.ClaimsOf(group);
        if (claims.Length > 0 && service.IsGlobal) throw service.Source.Mistake("a volume is on one node, so the service cannot be global");
        if (group.Count == 1 || claims.Length == 1) return;

        string name = ComposeNames.Of(claims[0]);
        var together = new PodAffinityTerm
        {
            LabelSelector = new() { MatchLabels = service.Project.Labels.With(ComposeNames.GroupLabel, name) },
            TopologyKey = ComposeNames.HostnameLabel,
        };
        service.PodLabels = service.PodLabels.With(ComposeNames.GroupLabel, name);
        service.Pod = service.Pod with
        {
            Affinity = new() { PodAffinity = new() { RequiredDuringSchedulingIgnoredDuringExecution = [together] } },
        };
    }
}
