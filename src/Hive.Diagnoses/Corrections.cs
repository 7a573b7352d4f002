using System.Text.Json.Nodes;

namespace Hive.Diagnoses;

/// <summary>Makes the command that corrects one field. A first deployment has no undo, so its remedy names the likely value.</summary>
internal static class Corrections
{
    /// <param name="field">A field of the object's spec.</param>
    public static ShellCommand Set(ObjectName name, string field, JsonNode value)
    {
        string patch = new JsonObject { ["spec"] = new JsonObject { [field] = value } }.ToJsonString();
        return ShellCommand.Of($"hive patch {Undo.WordsOf(name)} -p {patch}");
    }

    /// <param name="selector">The Service's selector with another value, or with one label less.</param>
    public static ShellCommand SetSelector(Service service, StringMap selector)
    {
        var labels = new JsonObject();
        foreach (string key in service.Spec.Selector.Keys) labels[key] = selector.Get(key);
        return Set(NameOf(service), "selector", labels);
    }

    public static ShellCommand SetPort(Service service, ServicePort port, string field, JsonNode value)
    {
        // A patch finds a port by its number alone.
        Invariant.Check(service.Spec.Ports.Count == 1);
        return Set(NameOf(service), "ports", new JsonArray(new JsonObject { ["port"] = port.Port, [field] = value }));
    }

    private static ObjectName NameOf(Service service) => ClusterView.NameOf<Service>(service.Namespace, service.Name);
}
