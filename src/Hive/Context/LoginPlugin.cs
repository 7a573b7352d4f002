using System.Text.Json.Nodes;

namespace Hive.Context;

/// <summary>The entry with which a kubeconfig calls <c>hive login</c>.</summary>
internal static class LoginPlugin
{
    public const string Name = "login", PluginApi = "client.authentication.k8s.io/v1";

    /// <summary>The entry <c>exec</c> of a kubeconfig's user.</summary>
    public static JsonObject Plugin() => new()
    {
        ["apiVersion"] = PluginApi,
        ["command"] = "hive",
        ["args"] = new JsonArray(Name),
        ["provideClusterInfo"] = true,
        ["interactiveMode"] = "Never",
        ["installHint"] = "This kubeconfig needs the program hive on the PATH.",
    };

    /// <summary>True for the entry of <see cref="Plugin"/>, also with another path of the program.</summary>
    public static bool IsPlugin(JsonNode? exec) => exec is JsonObject fields && Path.GetFileName($"{fields["command"]}") == "hive"
        && fields["args"] is JsonArray and [var only] && $"{only}" == Name;
}
