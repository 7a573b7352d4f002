namespace Hive.Compose;

/// <summary>Translates <c>depends_on</c>. As under Compose, the client keeps this order, and the nodes do not know it.</summary>
internal static class Dependencies
{
    private const string Annotation = "compose.hive.io/dependencies";

    public static bool IsAwaitedToComplete(ServiceScope service) => service.Project.Services
        .Any(other => other["depends_on"]?[service.Source.Key]?["condition"]?.Text == "service_completed_successfully");

    public static bool HasDependent(ServiceScope service) =>
        service.Project.Services.Any(other => other["depends_on"]?.Has(service.Source.Key) == true);

    public static List<Prerequisite> Translate(ServiceScope service, List<ServicePlan> earlier)
    {
        var needs = new List<Prerequisite>();
        var followed = new List<string>();
        foreach (Element dependency in service.Source.EntriesOf("depends_on").OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            string condition = dependency.Require("condition").Text;
            bool isRequired = dependency["required"].IsOn(), restarts = dependency["restart"].IsOn();
            if (service.Project.FindService(dependency.Key) is not { } other) continue;

            ServicePlan plan = earlier.Single(one => one.Name == dependency.Key);
            needs.Add(new Prerequisite(plan.Name, condition != "service_started", isRequired));
            if (restarts) followed.Add(plan.Workload.Document["spec"]!["template"]!.ToJsonString());
            if (condition == "service_healthy" && other.Container.ReadinessProbe?.Exec is null)
            {
                service.Remarks.Warn(dependency, "has no healthcheck to wait for. Hive does not run the HEALTHCHECK of an image");
            }
        }
        if (followed.Count > 0)
        {
            service.PodAnnotations = service.PodAnnotations.With(Annotation, ComposeNames.Hash(string.Concat(followed)));
        }
        return needs;
    }
}
