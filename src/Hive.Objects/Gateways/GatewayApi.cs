using System.Security.Cryptography;
using System.Text;

namespace Hive.Objects;

/// <summary>The names of Gateway API. Its kinds are custom resources, whose definitions the user installs.</summary>
public static class GatewayApi
{
    public const string Group = "gateway.networking.k8s.io";

    /// <summary>The <c>controllerName</c> of the classes that Hive serves.</summary>
    public const string Controller = "hive.io/gateway";

    public const string Classes = "gatewayclasses", Gateways = "gateways", Routes = "httproutes", Grants = "referencegrants";

    public const string HowToInstall = "apply standard-install.yaml of a release of https://github.com/kubernetes-sigs/gateway-api";

    private const int MarkBytes = 8;

    /// <summary>The resources that the nodes read.</summary>
    public static IReadOnlyList<string> Followed { get; } = [Gateways, Routes, Grants];

    public static string Qualified(string plural) => $"{plural}.{Group}";

    /// <summary>Returns a short digest that stands for some names in the <see cref="IngressState"/>.</summary>
    internal static string MarkOf(params string[] parts) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', parts))), 0, MarkBytes);

    /// <summary>Returns a digest of what this version of an object asks for.</summary>
    internal static string MarkOf(CustomObject value, params string[] demands) =>
        MarkOf([value.Metadata.Uid, FormattableString.Invariant($"{value.Metadata.Generation}"), .. demands]);

    public static bool IsHiveClass(CustomObject value) => SpecReader.Of(value).Text("controllerName") == Controller;

    /// <summary>Says why a class of Hive's controller is not served. Returns null if it is.</summary>
    public static GatewayProblem? ProblemOfClass(CustomObject value) => SpecReader.Of(value).Has("parametersRef")
        ? new("InvalidParameters", "Hive's classes have no parameters. Give private Gateways an address, and then remove parametersRef")
        : null;
}

/// <summary>The reason and the message of a condition that reports a failure.</summary>
public sealed record GatewayProblem(string Reason, string Message)
{
    public static GatewayProblem Unsupported(string what) => new("UnsupportedValue", $"Hive does not support {what}");

    public static string MissingText(string kind, string name) => $"{kind} {name} does not exist";
}
