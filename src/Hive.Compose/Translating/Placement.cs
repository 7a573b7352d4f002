namespace Hive.Compose;

/// <summary>Translates the keys that choose a node and its runtime.</summary>
internal static class Placement
{
    private const string LabelPrefix = "node.labels.";

    public static void Translate(ServiceScope service)
    {
        foreach (Element constraint in service["deploy"]?["placement"]?.ItemsOf("constraints") ?? []) Constrain(service, constraint);
        if (service.Option("node") is { } node) Select(service, ComposeNames.HostnameLabel, node.Text);
        if (service["platform"] is { } platform) SelectPlatform(service, platform);
        if (service["runtime"] is not { Text: not "runc" } runtime) return;
        service.Pod = service.Pod with { RuntimeClassName = runtime.Text };
        service.Remarks.Warn(runtime, $"the service starts only if the cluster has a RuntimeClass {runtime.Text}");
    }

    private static void Constrain(ServiceScope service, Element constraint)
    {
        string[] sides = constraint.Text.Split("==", StringSplitOptions.TrimEntries);
        string label = sides switch
        {
            ["node.hostname", _] => ComposeNames.HostnameLabel,
            [var key, _] when key.StartsWith(LabelPrefix, StringComparison.Ordinal) => key[LabelPrefix.Length..],
            _ => throw constraint.Mistake("Hive takes node.hostname == NAME and node.labels.KEY == VALUE"),
        };
        Select(service, label, sides[1]);
    }

    private static void SelectPlatform(ServiceScope service, Element platform)
    {
        if (platform.Text.Split('/') is ["linux", var processor, ..])
        {
            Select(service, "kubernetes.io/arch", processor switch { "x86_64" => "amd64", "aarch64" => "arm64", _ => processor });
        }
        else if (platform.Text != "linux")
        {
            service.Remarks.Warn(platform, "counts only for the build. A node takes the image for Linux and its own processor");
        }
    }

    private static void Select(ServiceScope service, string label, string value) =>
        service.Pod = service.Pod with { NodeSelector = service.Pod.NodeSelector.With(label, value) };
}
