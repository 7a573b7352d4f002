using Hive.Objects.Yaml;

namespace Hive.Compose;

/// <summary>Turns a project into ordinary objects.</summary>
public static class Translator
{
    /// <summary>Translates all services. Returns null if a remark stops the project.</summary>
    public static Translation? Translate(ComposeProject project, string @namespace, KnownImages images, Remarks remarks)
    {
        try
        {
            var scope = new ProjectScope(project, @namespace, images, remarks);
            var storage = new Storage(scope);
            var plans = new List<ServicePlan>();
            foreach (ServiceScope service in scope.Services) plans.Add(Translate(service, storage, plans));
            ClaimPlan[] claims = [.. storage.PlanClaims()];
            UnreadKeys.Report(scope.Document, remarks);

            Manifest space = scope.ManifestOf(new Namespace { Metadata = new() { Name = @namespace } }, scope.Document);
            return remarks.Stops ? null : new Translation(space, claims, plans);
        }
        catch (ComposeException mistake)
        {
            remarks.Stop(mistake);
            return null;
        }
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
        return new ServicePlan(service.Source.Key, service.Objects, needs, build) { KeepsImageVolumes = ImageVolumes.AreKept(service) };
    }
}
