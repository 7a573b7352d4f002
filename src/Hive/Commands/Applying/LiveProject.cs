using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Diagnoses;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Operations.Verdicts;
using Hive.Transfer.Reading;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Applying;

/// <summary>The objects in the namespace of a Compose project, and which of them the project may change or delete.</summary>
internal sealed class LiveProject(ComposeInput input, bool hasNamespace, IReadOnlyList<HiveObject> objects)
{
    public IEnumerable<PersistentVolumeClaim> Claims => objects.OfType<PersistentVolumeClaim>().Where(IsOwn);

    /// <summary>Also has the claims that the user has made.</summary>
    public IEnumerable<PersistentVolumeClaim> AllClaims => objects.OfType<PersistentVolumeClaim>();

    public IEnumerable<Secret> Secrets => OfServices.OfType<Secret>();

    /// <summary>The <see cref="ProjectRecord"/>. Null if there is none.</summary>
    public Secret? Record => objects.OfType<Secret>().FirstOrDefault(secret => IsOwn(secret) && secret.Name == ProjectRecord.NameOf(input));

    public IEnumerable<Job> UnfailedJobs => OfServices.OfType<Job>().Where(job => !HasFailed(job));

    /// <summary>Returns the pods that have the project's name as the value of a label.</summary>
    public IEnumerable<Pod> PodsWith(string label) => objects.OfType<Pod>().Where(pod => pod.Metadata.Labels.Get(label) == input.Label);

    public IEnumerable<string> MountedClaims =>
        OfServices.Select(WorkloadPods.TemplateOf).OfType<PodTemplateSpec>().SelectMany(template => ClaimsOf(template.Spec));

    /// <summary>The objects that an apply has made for services. Claims are not among them, so no claim is ever deleted.</summary>
    private IEnumerable<HiveObject> OfServices => objects.Where(one => IsOwn(one) && ServiceOf(one) is not null
        && one is not (PersistentVolumeClaim or ReplicaSet or Pod)
        && one.Metadata.OwnerReferences.Count == 0);

    public static async Task<LiveProject> ReadAsync(KubernetesClient client, ComposeInput input, CancellationToken cancellation)
    {
        // The editor of a namespace may have no right to read the namespace itself.
        ApiAnswer space = await client.GetAsync($"/api/v1/namespaces/{input.Namespace}", cancellation);
        if (space.Code == 404) return new(input, hasNamespace: false, []);
        if (space.Code != 403) RefusalException.Demand(space);
        var reader = new ObjectReader(client, input.Namespace, cancellation);
        return new(input, hasNamespace: true,
        [
            .. await reader.ListAsync<Ingress>(),
            .. await reader.ListAsync<Service>(),
            .. await reader.ListAsync<Deployment>(),
            .. await reader.ListAsync<DaemonSet>(),
            .. await reader.ListAsync<Job>(),
            .. await reader.ListAsync<ReplicaSet>(),
            .. await reader.ListAsync<Pod>(),
            .. await reader.ListAsync<Secret>(),
            .. await reader.ListAsync<ConfigMap>(),
            .. await reader.ListAsync<NetworkPolicy>(),
            .. await reader.ListAsync<PersistentVolumeClaim>(),
        ]);
    }

    public HiveObject? Find(Manifest manifest) => objects.FirstOrDefault(one => one.Kind == manifest.Kind && one.Name == manifest.Name);

    public PodTemplateSpec? FindTemplate(ServicePlan service) =>
        OfService(service).Select(WorkloadPods.TemplateOf).OfType<PodTemplateSpec>().FirstOrDefault();

    public PersistentVolumeClaim? FindClaim(string name) => AllClaims.FirstOrDefault(claim => claim.Name == name);

    /// <summary>Finds the service's newest pod that has got its image. Returns null if there is none.</summary>
    public Pod? FindPod(ServicePlan service) => objects.OfType<Pod>()
        .Where(pod => IsOwn(pod) && ServiceOf(pod) == ComposeNames.Of(service.Name))
        .Where(pod => pod.Status.ContainerStatuses is [{ ImageID.Length: > 0 }, ..])
        .MaxBy(pod => pod.Metadata.CreationTimestamp?.UnixSeconds);

    /// <summary>Finds the node of a running pod with the claim. Returns null if there is none.</summary>
    public string? FindNodeOfUser(PersistentVolumeClaim claim) => objects.OfType<Pod>()
        .FirstOrDefault(pod => pod.Status.Phase == PodPhase.Running && ClaimsOf(pod.Spec).Contains(claim.Name))?.Spec.NodeName;

    /// <summary>An existing namespace or claim is never written again.</summary>
    public bool NeedsWrite(Manifest manifest) => manifest.Kind switch
    {
        "Namespace" => !hasNamespace,
        "PersistentVolumeClaim" => Find(manifest) is null,
        _ => true,
    };

    /// <summary>Refuses to overwrite the objects of others. A claim that the user has prepared is welcome.</summary>
    public void CheckOwnership(Translation translation)
    {
        IEnumerable<HiveObject> records = objects.OfType<Secret>().Where(secret => secret.Name == ProjectRecord.NameOf(input));
        foreach (HiveObject present in translation.Objects.Select(Find).OfType<HiveObject>().Concat(records))
        {
            string title = $"{ObjectReader.TitleOf(present)} in the namespace {input.Namespace}";
            if (present.Metadata.DeletionTimestamp is not null) throw new RefusalException($"{title} is still being deleted");
            bool isPrepared = present is PersistentVolumeClaim && !present.Metadata.Labels.ContainsKey(ComposeNames.ProjectLabel);
            if (IsOwn(present) || isPrepared) continue;
            throw new RefusalException($"{title} is not of the project {input.Source.Name}. Delete it, or use another namespace with -n");
        }
    }

    /// <summary>The objects of a service that must go before its new ones come. Two workloads would write one volume.</summary>
    public IEnumerable<HiveObject> Replaced(ServicePlan service) => OfService(service).Where(present =>
    {
        Manifest? wanted = service.Objects.FirstOrDefault(manifest => ReferenceEquals(Find(manifest), present));

        // A caller may still have the address of a former replica.
        if (wanted is null) return present is not (Secret or ConfigMap) && !IsLastingAddress(present);
        return present switch
        {
            Job job => HasFailed(job),
            Service old => (old.Spec.ClusterIP == "None") != (wanted.Document["spec"]?["clusterIP"] is not null),
            _ => false,
        };
    });

    /// <summary>For a service that runs without lasting addresses, returns their Services and that of its names.</summary>
    public IEnumerable<Manifest> NewLastingAddresses(ServicePlan service)
    {
        Manifest[] services = [.. service.Objects.Where(one => one.Kind == nameof(Service))];
        Manifest names = services.Single(one => one.Name == ComposeNames.Of(service.Name));
        string[] wanted = LastingAddress.Of(VolumeObjects.Read<Service>(names.Document));
        bool lacksAddress = Find(names) is Service { Spec.ClusterIP: "None" } present && LastingAddress.Of(present).Length == 0;
        return wanted.Length > 0 && lacksAddress ? [.. services.Where(one => wanted.Contains(one.Name)), names] : [];
    }

    /// <summary>The lasting addresses, also of former services. A proxy may have one, and its service may return.</summary>
    public IEnumerable<Service> Addresses => OfServices.OfType<Service>().Where(LastingAddress.HasAllPorts);

    /// <summary>Returns the lasting addresses that no caller can have, once the given objects are gone.</summary>
    public IEnumerable<Service> AddressesWithoutCallers(IEnumerable<HiveObject> leaving)
    {
        bool hasCallers = OfServices.Except(leaving).Any(one => WorkloadPods.TemplateOf(one) is not null);
        return hasCallers ? [] : Addresses.Where(address => SharedNetworks.Of(address).Length == 0);
    }

    /// <summary>True unless a service is missing, or is a server that has ended.</summary>
    public bool IsUp(ServicePlan service) => OfService(service).Any(one => one switch
    {
        Deployment deployment => deployment.Spec.Replicas > 0 || RestartOnFailure.IsStep(deployment.Spec.Template),
        Job job => !HasFailed(job),
        _ => one is DaemonSet,
    });

    /// <summary>Former versions of a service's files that neither a pod nor a rollback needs.</summary>
    public IEnumerable<HiveObject> UnusedFiles(ServicePlan service)
    {
        HashSet<string> used = [.. objects.Select(WorkloadPods.TemplateOf).OfType<PodTemplateSpec>()
            .SelectMany(template => References.Of(template.Spec))
            .Select(reference => reference.Name)];
        used.UnionWith(service.Objects.Select(manifest => manifest.Name));
        return OfService(service).Where(one => one is Secret or ConfigMap && !used.Contains(one.Name));
    }

    public IEnumerable<HiveObject> OfService(string name) => OfServices.Where(one => ServiceOf(one) == ComposeNames.Of(name));

    public IEnumerable<HiveObject> OfActiveServices() =>
        OfServices.Except(Addresses).Where(one => input.Source.Services.Select(ComposeNames.Of).Contains(ServiceOf(one)));

    /// <summary>Returns the objects of services that the files no longer have, if they shall go. Otherwise it warns of them.</summary>
    public HiveObject[] Orphans(bool shallGo) => ChooseOrWarn([.. OfServices.Where(IsOrphan)], shallGo);

    /// <summary>Like <see cref="Orphans"/>, but it only names a <c>hive run</c> that has not ended, which may be a migration.</summary>
    public HiveObject[] OrphansExceptCommands(bool shallGo)
    {
        static bool IsRunningCommand(Job job) =>
            job.Metadata.Annotations.ContainsKey(OneOff.Annotation) && job.Status.CompletionTime is null && !HasFailed(job);

        Job[] running = [.. OfServices.OfType<Job>().Where(IsRunningCommand)];
        foreach (Job job in running)
        {
            string end = ShellCommand.Cite($"hive delete -n {input.Namespace} {ObjectReader.TitleOf(job)}");
            Console.Error.WriteLine($"Warning: a command of hive run is still running, as {ServiceOf(job)}. {end} ends it");
        }
        HashSet<string?> spared = [.. running.Select(ServiceOf)];
        return ChooseOrWarn([.. OfServices.Where(one => IsOrphan(one) && !spared.Contains(ServiceOf(one)))], shallGo);
    }

    /// <summary>Refuses a service that was renamed while its former self still writes the volume.</summary>
    public void CheckWriters(Translation translation, IEnumerable<HiveObject> leaving)
    {
        string[] wanted = [.. translation.Services.Select(PodOf).SelectMany(ClaimsOf)];
        foreach (HiveObject orphan in OfServices.Except(leaving).Where(one => one is Deployment or DaemonSet && IsOrphan(one)))
        {
            IEnumerable<string> claims = ClaimsOf(WorkloadPods.TemplateOf(orphan)!.Spec);
            if (claims.Intersect(wanted).FirstOrDefault() is not { } shared) continue;
            throw new RefusalException($"the former service {orphan.Name} still uses the volume {shared}, and two writers can destroy it. "
                + "Add --remove-orphans, or name the file that has this service");
        }
    }

    /// <summary>Refuses to hide a service's data behind files or an empty claim, as a new file or a moved project would.</summary>
    public void CheckMounts(ServicePlan service)
    {
        if (FindTemplate(service)?.Spec is not { } present) return;
        PodSpec wanted = PodOf(service);
        foreach (string path in present.Containers[0].VolumeMounts.Where(mount => !mount.ReadOnly).Select(mount => mount.MountPath))
        {
            string? claim = FindVolume(present, path)?.PersistentVolumeClaim?.ClaimName;
            if (claim is not null && FindVolume(wanted, path) is { } next) CheckMount(service, path, claim, next);
        }
    }

    /// <param name="waits">Keeps a workload visible until its pods have ended.</param>
    public static async Task DeleteAsync(KubernetesClient client, HiveObject value, bool waits, CancellationToken cancellation)
    {
        Invariant.Check(value is not (PersistentVolumeClaim or Namespace));
        var options = new JsonObject
        {
            ["propagationPolicy"] = waits ? "Foreground" : "Background",
            ["preconditions"] = new JsonObject { ["uid"] = value.Metadata.Uid },
        };
        ApiAnswer answer = await client.DeleteAsync(ObjectReader.PathOf(value), options, cancellation);
        if (answer.Code != 404) RefusalException.Demand(answer);
    }

    public static PodSpec PodOf(ServicePlan service) => TemplateOf(service).Spec;

    public static PodTemplateSpec TemplateOf(ServicePlan service) =>
        HiveJson.Read<PodTemplateSpec>(HiveJson.WriteNode(service.Workload.Document["spec"]!["template"]!)).Value!;

    private static HiveObject[] ChooseOrWarn(HiveObject[] orphans, bool shallGo)
    {
        if (shallGo || orphans.Length == 0) return orphans;
        string names = string.Join(", ", orphans.Select(ServiceOf).Distinct());
        Console.Error.WriteLine($"Warning: these services stay, though the files do not have them: {names}. --remove-orphans deletes them");
        return [];
    }

    private static bool HasFailed(Job job) => job.Status.Conditions.Any(condition => condition is { Type: "Failed", Status: "True" });

    private static bool IsLastingAddress(HiveObject value) => value is Service service && LastingAddress.HasAllPorts(service);

    private static IEnumerable<string> ClaimsOf(PodSpec pod) =>
        pod.Volumes.Select(volume => volume.PersistentVolumeClaim?.ClaimName).OfType<string>();

    private static Volume? FindVolume(PodSpec pod, string mountPath)
    {
        VolumeMount? mount = pod.Containers[0].VolumeMounts.FirstOrDefault(one => one.MountPath == mountPath);
        return pod.Volumes.FirstOrDefault(volume => volume.Name == mount?.Name);
    }

    private void CheckMount(ServicePlan service, string path, string claim, Volume next)
    {
        string workload = ObjectReader.TitleOf(OfService(service).First(one => WorkloadPods.TemplateOf(one) is not null));
        string deletion = ShellCommand.Cite($"hive delete {workload} -n {input.Namespace}");
        string state = $"{service.Name} writes {path} to the claim {claim}";
        if (next.Secret is not null || next.Image is not null)
        {
            throw new RefusalException($"{state}, and would get read-only files there. "
                + $"To keep the claim, add x-hive: {{mounts: {{{path}: volume}}}}. To use the files, first run {deletion}");
        }
        if (next.EmptyDir is { Medium: not "Memory" })
        {
            throw new RefusalException($"{state}, and each of its replicas would get an empty folder there. "
                + $"To share the claim, mount a volume with {{name: {claim}, external: true}}. To start without it, first run {deletion}");
        }
        string? nextClaim = next.PersistentVolumeClaim?.ClaimName;
        if (nextClaim is null || nextClaim == claim || !HasClaim(claim) || HasClaim(nextClaim)) return;
        throw new RefusalException($"{state}, and would get the new claim {nextClaim} there. "
            + $"To keep the data, mount a volume with {{name: {claim}, external: true}}. To start without it, first run {deletion}");
    }

    private bool HasClaim(string name) => FindClaim(name) is not null;

    public static string? ServiceOf(HiveObject value) => value.Metadata.Labels.Get(ComposeNames.ServiceLabel);

    private bool IsOrphan(HiveObject value) => !IsLastingAddress(value)
        && !input.Source.Services.Concat(input.Source.InactiveServices).Select(ComposeNames.Of).Contains(ServiceOf(value));

    private bool IsOwn(HiveObject value) => value.Metadata.Labels.Get(ComposeNames.ProjectLabel) == input.Label;

    private IEnumerable<HiveObject> OfService(ServicePlan service) => OfService(service.Name);
}
