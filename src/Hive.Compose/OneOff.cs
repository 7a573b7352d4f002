namespace Hive.Compose;

/// <summary>One command in a service's image, as by <c>docker compose run</c>. It becomes a further service of the project.</summary>
/// <param name="Service">The service whose image, variables, volumes and networks it gets.</param>
/// <param name="Command">Empty for the service's own command.</param>
/// <param name="Id">Sets its objects apart from those of other runs.</param>
public sealed record OneOff(string Service, IReadOnlyList<string> Command, string Id)
{
    /// <summary>Marks its Job, so that an apply does not take it for a former service while it runs.</summary>
    public const string Annotation = "compose.hive.io/one-off";

    /// <summary>With these keys it would take the calls of the service, or live on.</summary>
    private static readonly string[] DroppedKeys =
        ["ports", "expose", "container_name", "hostname", "healthcheck", "restart", "scale", "profiles", "stdin_open", "tty"];

    private static readonly string[] DroppedOfDeploy = ["mode", "replicas", "update_config", "endpoint_mode"];
    private static readonly string[] DroppedOptions =
        ["host", "port", "path", "tls", "ingress_annotations", "keep_visitor_address", "pod_addresses"];

    public bool TakesInput { get; init; }

    public bool HasTerminal { get; init; }

    /// <summary>The name of the further service.</summary>
    public string Name => $"{Service}-run-{Id}";

    /// <summary>Returns the further service.</summary>
    internal Element Derive(Element model, string project)
    {
        Element service = model.Copy();
        foreach (string key in DroppedKeys) service.Remove(key);
        foreach (string key in DroppedOfDeploy) service["deploy"]?.Remove(key);
        foreach (string key in DroppedOptions) service["x-hive"]?.Remove(key);
        foreach (Element network in service.EntriesOf("networks")) network.Remove("aliases");

        service.SetDefault("image", Images.NameOfBuild(project, Service));
        service.Section("x-hive").Set("job", "true");
        if (Command.Count > 0) service.Set("command", service.NewList(Command.Select(service.NewText)));
        if (TakesInput) service.Set("stdin_open", "true");
        if (HasTerminal) service.Set("tty", "true");
        return service;
    }
}
