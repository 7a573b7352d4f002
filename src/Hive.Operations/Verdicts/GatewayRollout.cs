namespace Hive.Operations.Verdicts;

/// <summary>Judges a Gateway or an HTTPRoute by the conditions that its controller has written for its present version.</summary>
public static class GatewayRollout
{
    /// <summary>Returns null for all other kinds.</summary>
    public static string? PluralOf(string apiVersion, string kind) => (apiVersion.Split('/')[0], kind) switch
    {
        (GatewayApi.Group, "Gateway") => GatewayApi.Gateways,
        (GatewayApi.Group, "HTTPRoute") => GatewayApi.Routes,
        _ => null,
    };

    internal static RolloutState Judge(CustomObject value)
    {
        var target = WaitTarget.Of(value);
        var status = new SpecReader(value["status"]);
        SpecReader[] conditions =
        [
            .. status.Items("listeners").Concat(status.Items("parents")).SelectMany(part => part.Items("conditions"))
                .Where(condition => condition.Number("observedGeneration") == value.Metadata.Generation),
        ];
        if (conditions.Length == 0) return new(target, RolloutStage.Underway, "no controller has accepted it yet");
        if (conditions.Where(Fails).ToArray() is not [var failing, ..]) return new(target, RolloutStage.Done, "is accepted");
        // A node may still open its ports, and an issuer may still fill the Secret.
        bool mayPass = failing.Text("reason") is "Pending" or "InvalidCertificateRef";
        return new(target, mayPass ? RolloutStage.Underway : RolloutStage.Hindered, failing.Text("message") ?? "");
    }

    private static bool Fails(SpecReader condition) => (condition.Text("type"), condition.Text("status"))
        is ("Accepted" or "Programmed" or "ResolvedRefs", not ConditionStatus.True) or ("PartiallyInvalid", ConditionStatus.True);
}
