using Hive.Admission;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Logins;

/// <summary>An account that can become root on the nodes.</summary>
/// <param name="Namespace">That of its binding. Empty for the whole cluster.</param>
internal sealed record RootAccount(Subject Subject, string Namespace, string Reason)
{
    public bool IsServiceAccount => Subject.Kind == "ServiceAccount";

    public override string ToString() =>
        IsServiceAccount ? $"service account {Subject.Namespace}/{Subject.Name}" : $"{Subject.Kind.ToLowerInvariant()} {Subject.Name}";
}

/// <summary>Finds the accounts whose bindings amount to root on the nodes.</summary>
internal static class RootAccounts
{
    /// <summary>The label of the roles and bindings that every cluster has.</summary>
    private const string BuiltIn = "kubernetes.io/bootstrapping";

    /// <param name="assumedConfined">A namespace that counts as confined, because it is about to be.</param>
    /// <exception cref="VolumeFailure">The caller may not read roles, bindings, nodes, namespaces or pods.</exception>
    public static async Task<List<RootAccount>> FindAsync(KubernetesClient client, string? assumedConfined, CancellationToken cancellation)
    {
        var objects = new VolumeObjects(client, cancellation);
        List<Grant> grants = await ReadGrantsAsync(objects);
        Node? earlier = (await objects.ListAsync<Node>()).FirstOrDefault(DroneReleases.IsBeforeVersion03);
        Dictionary<string, string?> openings = [];
        foreach (Namespace space in await objects.ListAsync<Namespace>())
        {
            openings[space.Name] = space.Name == assumedConfined ? null : await FindOpeningAsync(space, earlier, objects);
        }
        bool IsClosed(string space) => openings.TryGetValue(space, out string? opening) && opening is null;
        while (true)
        {
            List<RootAccount> found = [.. grants.Select(grant => Judge(grant, openings)).OfType<RootAccount>()];

            // A user who runs pods in a namespace has the rights of its service accounts.
            RootAccount? inside = found.Find(one => one.IsServiceAccount && IsClosed(one.Subject.Namespace));
            if (inside is null) return found;
            openings[inside.Subject.Namespace] = $"which has the {inside}";
        }
    }

    private static RootAccount? Judge(Grant grant, Dictionary<string, string?> openings)
    {
        if (grant.Namespace.Length == 0)
        {
            return RootRights.FindInCluster(grant.Rules) is { } right ? new(grant.Subject, "", $"may {right} in the whole cluster") : null;
        }
        return FindReason(grant, openings.GetValueOrDefault(grant.Namespace)) is { } reason
            ? new(grant.Subject, grant.Namespace, reason)
            : null;
    }

    /// <param name="opening">Why the pods of the binding's namespace reach the nodes. Null if they do not.</param>
    private static string? FindReason(Grant grant, string? opening)
    {
        string space = grant.Namespace;
        if (opening is not null && RootRights.RunPods(grant.Rules)) return $"may run pods in the namespace {space}, {opening}";

        // The right to run pods may come from another binding, or from a group.
        if (opening is null && RootRights.ChangeNamespace(grant.Rules)) return $"may end the confinement of the namespace {space}";
        return space == "kube-system" && RootRights.ReadCredentials(grant.Rules) ? $"may read the credentials in {space}" : null;
    }

    /// <summary>Returns why the pods of a namespace reach the nodes, or null.</summary>
    private static async Task<string?> FindOpeningAsync(Namespace space, Node? earlier, VolumeObjects objects)
    {
        if (!Confinement.IsConfined(space)) return "which is not confined";
        if (earlier is not null) return $"which the earlier release on {earlier.Name} does not confine";
        Pod? older = (await objects.ListAsync<Pod>(space.Name)).FirstOrDefault(pod => ConfinementChecks.OfRunning(pod).Any());
        return older is null ? null : $"whose pod {older.Name} is older than its confinement";
    }

    private static async Task<List<Grant>> ReadGrantsAsync(VolumeObjects objects)
    {
        Dictionary<(string Namespace, string Name), IReadOnlyList<PolicyRule>> roles = [];
        foreach (ClusterRole role in await objects.ListAsync<ClusterRole>()) roles[("", role.Name)] = role.Rules;
        foreach (Role role in await objects.ListAsync<Role>()) roles[(role.Namespace, role.Name)] = role.Rules;

        List<Grant> grants = [];
        void Add(ObjectMeta binding, RoleRef role, IEnumerable<Subject> subjects)
        {
            IReadOnlyList<PolicyRule> rules = roles.GetValueOrDefault((role.Kind == "Role" ? binding.Namespace : "", role.Name), []);
            foreach (Subject subject in subjects)
            {
                bool isOfSystem = subject.Name.StartsWith("system:", StringComparison.Ordinal) || subject.Namespace == "kube-system";
                if (isOfSystem && binding.Labels.ContainsKey(BuiltIn)) continue;
                string home = subject.Namespace.Length > 0 ? subject.Namespace : binding.Namespace;
                grants.Add(new Grant(subject with { Namespace = home }, binding.Namespace, rules));
            }
        }
        foreach (ClusterRoleBinding one in await objects.ListAsync<ClusterRoleBinding>()) Add(one.Metadata, one.RoleRef, one.Subjects);
        foreach (RoleBinding one in await objects.ListAsync<RoleBinding>()) Add(one.Metadata, one.RoleRef, one.Subjects);
        return grants;
    }

    private sealed record Grant(Subject Subject, string Namespace, IReadOnlyList<PolicyRule> Rules);
}
