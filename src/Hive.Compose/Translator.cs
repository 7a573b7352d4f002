using Hive.Objects.Yaml;

namespace Hive.Compose;

/// <summary>Turns a project into ordinary objects.</summary>
public static class Translator
{
    /// <summary>Translates all services. Returns null if a remark stops the project.</summary>
    /// <param name="presentJobs">The names of the project's Jobs that have not failed.</param>
    public static Translation? Translate(
        ComposeProject project, string @namespace, KnownImages images, KnownSecrets secrets, IReadOnlyCollection<string> presentJobs,
        Remarks remarks)
    {
        Element document = project.Document.Copy();
        while (true)
        {
            try
            {
                var scope = new ProjectScope(project, document, @namespace, images, secrets, remarks) { PresentJobs = presentJobs };
                Translation translation = Translate(scope);
                return remarks.Stops ? null : translation;
            }
            catch (ComposeException mistake)
            {
                // A user wants all refusals at once, so the translation begins again without the refused key.
                remarks.Stop(mistake);
                if (!RemoveCause(document, mistake)) return null;
            }
        }
    }

    /// <summary>Removes the key of a service, network or volume that has the mistake. Returns false if there is no such key.</summary>
    private static bool RemoveCause(Element document, ComposeException mistake)
    {
        static IEnumerable<Element> ValuesOf(Element owner) => owner.Mapping?.Values.AsEnumerable() ?? [];
        bool HasMistake(Element value) => value.Descendants().Any(one => one.Place == mistake.Place && one.Key == mistake.Key);

        foreach (Element owner in ValuesOf(document).SelectMany(ValuesOf))
        {
            if (ValuesOf(owner).FirstOrDefault(HasMistake) is not { } cause) continue;
            return owner.Mapping!.Remove(cause.Key);
        }
        return false;
    }

    private static Translation Translate(ProjectScope scope)
    {
        var storage = new Storage(scope);
        var plans = new List<ServicePlan>();
        foreach (ServiceScope service in scope.Services) plans.Add(Translate(service, storage, plans));
        ClaimPlan[] claims = [.. storage.PlanClaims()];
        string[] shared = [.. scope.Services.SelectMany(Isolation.SharedNetworksOf).Distinct()];
        UnreadKeys.Report(scope.Document, scope.Remarks);

        StringMap labels = StringMap.FromPairs(shared.Select(name => KeyValuePair.Create(SharedNetworks.LabelOf(name), scope.Namespace)));
        var space = new Namespace { Metadata = new() { Name = scope.Namespace, Labels = labels } };
        return new Translation(scope.ManifestOf(space, scope.Document), claims, plans) { SharedNetworks = shared };
    }

    private static ServicePlan Translate(ServiceScope service, Storage storage, List<ServicePlan> earlier)
    {
        ImageBuild? build = Images.Translate(service);
        Programs.Translate(service);
        Privileges.Translate(service);
        Limits.Translate(service);
        Placement.Translate(service);

        var ports = new ServicePorts(service);
        NameResolution.Translate(service, ports);
        Publishing.Translate(service, ports);
        Isolation.Translate(service, ports);
        HealthChecks.Translate(service, ports);

        new PodVolumes(service, storage).Translate();
        Prerequisite[] needs = [.. Dependencies.Translate(service, earlier)];
        Workloads.Translate(service, ports);
        return new ServicePlan(service.Source.Key, service.Objects, needs, build)
        {
            KeepsImageVolumes = ImageVolumes.AreKept(service),
            ClaimsOfGroup = storage.ClaimsOf(storage.GroupOf(service)),
            Files = service.Files,
            Pull = service.Pull,
        };
    }
}
