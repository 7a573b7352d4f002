namespace Hive.Diagnoses;

/// <summary>
/// The objects on which a troubled object depends within its namespace. It follows an Ingress to its
/// Services, a Service to its workloads, and a workload to what it reads and to the Services that it names.
/// </summary>
internal sealed class Surroundings
{
    private readonly NamespaceView _space;
    private readonly Queue<HiveObject> _open = [];

    public Surroundings(NamespaceView space, Trouble trouble)
    {
        _space = space;
        // Of an Ingress, only the route that fails counts.
        bool isOfRoute = trouble is { Subject.Resource: "ingresses", Finding.Root.Resource: "services" };
        Names.Add(trouble.Subject);
        if (isOfRoute) Add<Service>(trouble.Finding.Root!.Name);
        else if (space.Cluster.Find(trouble.Subject) is { } subject) _open.Enqueue(subject);
        for (int seen = 0; seen < DiagnosisLimits.Neighbours && _open.TryDequeue(out HiveObject? next); seen++) Visit(next);
    }

    /// <summary>The objects may be missing.</summary>
    public HashSet<ObjectName> Names { get; } = [];

    public List<PodTemplateSpec> Templates { get; } = [];

    /// <summary>The words that may be names of Services, also of deleted ones.</summary>
    public HashSet<string> Hosts { get; } = [];

    /// <summary>The words of the variables, arguments and ConfigMaps of a pod, each up to its first dot.</summary>
    public static IEnumerable<string> HostsOf(NamespaceView space, PodSpec spec)
    {
        IEnumerable<string> own = spec.InitContainers.Concat(spec.Containers)
            .Select(one => SecretVariables.Resolve(space, one))
            .SelectMany(one => one.Env.Select(variable => variable.Value).Concat(one.Args).Concat(one.Command));
        IEnumerable<string> maps = References.Of(spec).Where(used => used.Kind == KindOf<ConfigMap>.Definition).Select(used => used.Name);
        string[] OfMap(string name) => space.Once("hosts", name, () => WordsIn(space, space.Find<ConfigMap>(name)?.Data.Values ?? []));
        return space.Budget.Each(WordsIn(space, own).Concat(maps.Distinct().SelectMany(OfMap)));
    }

    private static string[] WordsIn(NamespaceView space, IEnumerable<string> texts)
    {
        const int LongestText = 8192;
        IEnumerable<string> words = texts
            .SelectMany(text => text[..Math.Min(text.Length, LongestText)].Split([' ', '\n', '/', ':', '@', '=', ',', ';', '"', '\'']));
        return [.. space.Budget.Each(words).Select(word => word.Split('.')[0]).Distinct()];
    }

    private void Visit(HiveObject value)
    {
        if (value is Ingress ingress)
        {
            foreach (var backend in IngressRule.Backends(ingress).Take(DiagnosisLimits.Neighbours)) Add<Service>(backend.Name);
        }
        else if (value is Service service && SelectorRule.HasSelector(service))
        {
            foreach (Workload maker in _space.Makers.With(service.Spec.Selector).Take(DiagnosisLimits.Names)) Add(maker.Object);
        }
        else if (value is Pod pod) Visit(new PodTemplateSpec { Metadata = pod.Metadata, Spec = pod.Spec });
        else if (Workload.Of(value) is { } workload) Visit(workload.Template);
    }

    private void Visit(PodTemplateSpec template)
    {
        Templates.Add(template);
        Names.UnionWith(References.Of(template.Spec).Select(used => used.NameIn(_space.Name)));
        Names.Add(ClusterView.NameOf<ServiceAccount>(_space.Name, AccountOf(template.Spec)));
        HashSet<string> services = _space.Once("service names", "", () => _space.All<Service>().Select(one => one.Name).ToHashSet());
        foreach (string host in HostsOf(_space, template.Spec))
        {
            if (Hosts.Add(host) && services.Contains(host)) Add<Service>(host);
        }
    }

    private static string AccountOf(PodSpec spec) => spec.ServiceAccountName.Length > 0 ? spec.ServiceAccountName : "default";

    private void Add<T>(string name) where T : HiveObject
    {
        if (Names.Add(ClusterView.NameOf<T>(_space.Name, name)) && _space.Find<T>(name) is { } found) _open.Enqueue(found);
    }

    private void Add(HiveObject value)
    {
        if (Names.Add(_space.Cluster.NameOf(value))) _open.Enqueue(value);
    }
}
