namespace Hive.Compose;

/// <summary>One item of a service's <c>volumes</c>.</summary>
/// <param name="Form">Null unless it is a bind mount.</param>
/// <param name="Claim">Null if its data is in no claim.</param>
internal sealed record Mount(Element Written, bool IsReadOnly, BindForm? Form, string? Claim)
{
    public string Target => Written.Require("target").Text;

    public string Source => Written.Require("source").Text;
}

/// <summary>Finds the claims of a project, and the services that share them.</summary>
internal sealed class Storage
{
    /// <summary>Of Hive's own classes, only standby enforces a size.</summary>
    private const long UsualBytes = 1L << 30;

    private readonly ProjectScope _project;
    private readonly Dictionary<ServiceScope, List<Mount>> _mounts = [];
    private readonly OrderedDictionary<string, (PersistentVolumeClaim Claim, Element Origin, string? Source)> _claims = [];

    /// <summary>The <see cref="ClaimPlan.ComparedPath"/> of each claim that has one.</summary>
    private readonly Dictionary<string, string> _comparedPaths = [];

    /// <summary>The <see cref="ClaimPlan.Volume"/> of each claim that has one.</summary>
    private readonly Dictionary<string, string> _volumeNames = [];

    public Storage(ProjectScope project)
    {
        _project = project;
        var rules = new BindRules(project.Source, project.Remarks);
        foreach (ServiceScope service in project.Services)
        {
            ImageVolumes.Add(service);
            _mounts[service] = [.. service.Source.ItemsOf("volumes").Select(written => Read(service, written, rules))];
        }
        Mount[] copied = [.. _mounts.Values.SelectMany(mounts => mounts).Where(mount => mount.Form == BindForm.Volume)];
        foreach (ServiceScope service in project.Services)
        {
            IEnumerable<Mount> own = _mounts[service].Select(mount => Share(service, mount, copied));
            IEnumerable<Mount> borrowed = service.Source.ItemsOf("volumes_from").SelectMany(Borrow);
            _mounts[service] = [.. own.Concat(borrowed).DistinctBy(mount => mount.Target)];
        }
    }

    public IReadOnlyList<Mount> MountsOf(ServiceScope service) => _mounts[service];

    /// <summary>The services that must run on the node of this one, because they share claims with it or with each other.</summary>
    public List<ServiceScope> GroupOf(ServiceScope service)
    {
        List<ServiceScope> group = [service];
        for (int at = 0; at < group.Count; at++)
        {
            string[] claims = ClaimsOf([group[at]]);
            group.AddRange([.. _project.Services.Except(group).Where(other => ClaimsOf([other]).Intersect(claims).Any())]);
        }
        return group;
    }

    public string[] ClaimsOf(IEnumerable<ServiceScope> services) => [.. services
        .SelectMany(MountsOf)
        .Select(mount => mount.Claim)
        .OfType<string>()
        .Distinct()
        .Order(StringComparer.Ordinal)];

    public IEnumerable<ClaimPlan> PlanClaims()
    {
        foreach ((PersistentVolumeClaim claim, Element origin, string? source) in _claims.Values)
        {
            List<ServiceScope> group = GroupOf(_project.Services.First(service => ClaimsOf([service]).Contains(claim.Name)));
            var selector = StringMap.FromPairs(group.SelectMany(service => service.Pod.NodeSelector));
            yield return new ClaimPlan(_project.ManifestOf(claim, origin), source, ClaimsOf(group), selector)
            {
                Volume = _volumeNames.GetValueOrDefault(claim.Name),
                IsInSharedGroup = group.Count > 1,
                ComparedPath = _comparedPaths.GetValueOrDefault(claim.Name),
            };
        }
    }

    /// <summary>The name of the claim or the image that stands for a path.</summary>
    public string NameOfCopy(Mount mount)
    {
        string path = Shown(mount);
        string stem = path == "." ? "project" : ComposeNames.Of(Path.GetFileName(path));
        return $"{stem}-{ComposeNames.Hash(path)}";
    }

    private Mount Read(ServiceScope service, Element written, BindRules rules)
    {
        var mount = new Mount(written, written["read_only"].IsOn(), null, null);
        if (!Path.IsPathRooted(mount.Target)) throw written.Mistake($"the target \"{mount.Target}\" must begin with a slash");
        string type = written.Require("type").OneOf("volume", "bind", "tmpfs");
        if (type == "tmpfs") return mount;
        if (type == "volume") return mount with { Claim = written["source"] is null ? AddAnonymous(service, mount) : AddNamed(mount) };
        BindForm form = rules.Decide(service, written);
        if (form == BindForm.Layer && _project.Images.KeptCopies.Contains(NameOfCopy(mount))) form = BindForm.Volume;
        if (form != BindForm.Volume) return mount with { Form = form };
        if (BindRules.ChosenBy(service, mount.Target) is null) _comparedPaths[NameOfCopy(mount)] = mount.Source;
        return mount with { Form = form, Claim = AddCopy(mount) };
    }

    /// <summary>A service that only reads a path must see what another one writes there.</summary>
    private Mount Share(ServiceScope service, Mount mount, Mount[] copied)
    {
        if (mount.Form is not (BindForm.Files or BindForm.Layer or BindForm.Volume)) return mount;
        if (copied.FirstOrDefault(other => BindRules.IsBelow(mount.Source, other.Source)) is { } outer)
        {
            _project.Remarks.Warn(mount.Written, $"{Shown(mount)} and {Shown(outer)} become separate copies");
        }
        if (BindRules.ChosenBy(service, mount.Target) is not null) return mount;
        if (copied.FirstOrDefault(other => other.Source == mount.Source) is { } same)
        {
            return mount with { Form = BindForm.Volume, Claim = same.Claim };
        }
        if (mount.IsReadOnly) return mount;
        string choice = BindRules.Choice(mount.Target, "volume");
        _project.Remarks.Warn(mount.Written, $"Hive mounts {Shown(mount)} read-only. Add :ro, or if the service writes it, {choice}");
        return mount;
    }

    private IEnumerable<Mount> Borrow(Element reference)
    {
        string[] parts = reference.Text.Split(':');
        ServiceScope lender = _project.FindService(parts[0]) ?? throw reference.Mistake($"there is no service {parts[0]}");
        if (!ImageVolumes.AreKept(lender))
        {
            _project.Remarks.Warn(reference, "shares only the volumes that the Compose file names, and not those of the image");
        }
        return _mounts[lender].Select(mount => mount with { IsReadOnly = mount.IsReadOnly || parts is [_, "ro"] });
    }

    private string? AddAnonymous(ServiceScope service, Mount mount)
    {
        if (service.IsOneOff) return null;
        if (service.Replicas > 1 || service.IsGlobal)
        {
            _project.Remarks.Warn(mount.Written, $"each replica has its own {mount.Target}, which ends with its pod");
            return null;
        }
        string name = $"{service.Name}-{ComposeNames.Hash(mount.Target)}";
        _claims.TryAdd(name, (NewClaim(name, null), mount.Written, null));
        return name;
    }

    private string AddNamed(Mount mount)
    {
        Element volume = _project.Resource("volumes", mount.Source);
        string? given = volume["name"]?.Text;
        volume["driver"]?.OneOf("local");
        if (volume["driver_opts"] is { } options)
        {
            throw options.Mistake("Hive has no volume drivers. Make a claim for this storage, and name it here with external: true");
        }
        if (volume["external"].IsOn()) return ComposeNames.OfExternal(given ?? mount.Source);

        string name = ComposeNames.Of(given ?? mount.Source);
        if (_claims.TryGetValue(name, out var known) && known.Origin.Key != volume.Key)
        {
            throw volume.Mistake($"would share the claim {name} with {known.Origin.Key}. Rename one of them");
        }
        _claims.TryAdd(name, (NewClaim(name, volume), volume, null));
        _volumeNames[name] = mount.Source;
        return name;
    }

    private string AddCopy(Mount mount)
    {
        string name = NameOfCopy(mount);
        _claims.TryAdd(name, (NewClaim(name, null), mount.Written, HasContent(mount) ? mount.Source : null));
        return name;
    }

    private bool HasContent(Mount mount) => _project.Source.Files.List(mount.Source).Any();

    /// <summary>The source in a form that is the same in every checkout of the project, so that each finds the same claim.</summary>
    private string Shown(Mount mount)
    {
        string written = mount.Written.Require("source").Spelling ?? mount.Source;
        if (written is ['/', ..]) return mount.Source;
        if (written is ['~', .. var rest]) return "~" + LongForms.CleanPath("/" + rest);
        return Path.GetRelativePath(_project.Source.Folder, mount.Source);
    }

    private PersistentVolumeClaim NewClaim(string name, Element? volume)
    {
        Element? options = volume?["x-hive"];
        var size = Quantity.FromBytes(options?["size"]?.AsBytes() ?? UsualBytes);
        if (options?["class"] is { Text: StandbyStorage.ClassName } kind && !_claims.ContainsKey(name))
        {
            _project.Remarks.Warn(kind, $"copies asynchronously, so a failover loses the last seconds. It holds at most {size}");
        }
        return new PersistentVolumeClaim
        {
            Metadata = _project.Metadata(name) with { Annotations = _project.Annotations(volume?.EntriesOf("labels") ?? []) },
            Spec = new()
            {
                AccessModes = ["ReadWriteOnce"],
                StorageClassName = options?["class"]?.Text,
                Resources = new() { Requests = OrdinalMap<Quantity>.Empty.With("storage", size) },
            },
        };
    }
}
