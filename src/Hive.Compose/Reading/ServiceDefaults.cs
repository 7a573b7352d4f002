namespace Hive.Compose;

/// <summary>Adds to a merged service what its file leaves unsaid.</summary>
internal sealed class ServiceDefaults(string folder, Func<string, string?> variables)
{
    public void Add(Element service)
    {
        if (service.IsNull) throw service.Mistake("needs image or build");
        if (service["network_mode"] is null && service.EntriesOf("networks").Count == 0)
        {
            service.Section("networks").Set("default", service.NewText(null));
        }
        service.Change("environment", environment => environment.Copy(Inherit));
        if (service["build"] is { } build) AddToBuild(build);
        AddDependencies(service);
    }

    private Element Inherit(Element variable) =>
        variable.IsNull ? variable with { Scalar = variables(variable.Key), IsFromVariable = true } : variable;

    private void AddToBuild(Element build)
    {
        build.SetDefault("context", folder);
        if (build["dockerfile_inline"] is null) build.SetDefault("dockerfile", "Dockerfile");
        build.Change("args", arguments => arguments.Copy(Inherit).Copy(one => one.IsNull ? null : one));
    }

    private static void AddDependencies(Element service)
    {
        foreach (Element dependency in service.EntriesOf("depends_on"))
        {
            dependency.Require("condition").OneOf("service_started", "service_healthy", "service_completed_successfully");
            dependency.SetDefault("required", "true");
        }
        foreach (Element link in service.ItemsOf("links")) Imply(service, link, LongForms.Dependency(link).Set("restart", "true"));
        foreach (Element lender in service.ItemsOf("volumes_from")) Imply(service, lender, LongForms.Dependency(lender));
    }

    private static void Imply(Element service, Element reference, Element dependency)
    {
        string name = reference.Text.Split(':')[0];
        if (name == "container") throw reference.Mistake("Hive has no containers outside the project. Name a service");
        Element all = service.Section("depends_on");
        if (!all.Has(name)) all.Set(name, dependency);
    }
}
