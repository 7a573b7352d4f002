namespace Hive.Objects;

/// <summary>Defaults and rules for the spec of a claim of devices, also in a template.</summary>
internal static class DeviceClaimRules
{
    private const int MaxChoices = 8;

    internal static ResourceClaimSpec WithDefaults(ResourceClaimSpec spec) =>
        spec with { Devices = spec.Devices with { Requests = PodContainers.Each(spec.Devices.Requests, WithCounts) } };

    internal static void Validate(DeviceClaim claim, string path, FieldErrors errors)
    {
        errors.AtMost($"{path}.requests", claim.Requests.Count, DeviceRules.MaxItems);
        errors.AtMost($"{path}.constraints", claim.Constraints.Count, DeviceRules.MaxItems);
        errors.AtMost($"{path}.config", claim.Config.Count, DeviceRules.MaxItems);
        errors.Unique($"{path}.requests", claim.Requests, request => request.Name, ".name");
        foreach (var (request, at) in claim.Requests.At($"{path}.requests").Take(DeviceRules.MaxItems)) Request(request, at, errors);
        var requestName = RequestNameCheck(claim);
        foreach (var (constraint, at) in claim.Constraints.At($"{path}.constraints"))
        {
            References(constraint.Requests, $"{at}.requests", requestName, errors);
            errors.Filled($"{at}.matchAttribute", constraint.MatchAttribute,
                name => name.Contains('/') ? DeviceRules.AttributeName(name) : "must include a domain");
        }
        foreach (var (config, at) in claim.Config.At($"{path}.config"))
        {
            References(config.Requests, $"{at}.requests", requestName, errors);
            DeviceRules.Configuration(config.Opaque, at, errors);
        }
    }

    /// <summary>A check that a text names a request of the claim, or one of its choices.</summary>
    internal static Func<string, string?> RequestNameCheck(DeviceClaim claim)
    {
        var names = claim.Requests.Where(request => Names.Label(request.Name) is null)
            .SelectMany(request => request.FirstAvailable.Select(choice => $"{request.Name}/{choice.Name}").Append(request.Name))
            .ToHashSet(StringComparer.Ordinal);
        return name => names.Contains(name) ? null : "must be the name of a request in the claim, or REQUEST/SUBREQUEST";
    }

    internal static void References(IReadOnlyList<string> names, string path, Func<string, string?> requestName, FieldErrors errors)
    {
        errors.AtMost(path, names.Count, DeviceRules.MaxItems);
        errors.Unique(path, names, name => name);
        foreach (var (name, at) in names.At(path)) errors.Syntax(at, name, requestName);
    }

    private static DeviceClaimRequest WithCounts(DeviceClaimRequest request) => request with
    {
        Exactly = request.Exactly is { AllocationMode: DeviceAllocationMode.ExactCount, Count: 0 } exact
            ? exact with { Count = 1 }
            : request.Exactly,
        FirstAvailable = PodContainers.Each(request.FirstAvailable,
            choice => choice is { AllocationMode: DeviceAllocationMode.ExactCount, Count: 0 } ? choice with { Count = 1 } : choice),
    };

    private static void Request(DeviceClaimRequest request, string path, FieldErrors errors)
    {
        if (request is { Exactly: null, FirstAvailable.Count: 0 } or { Exactly: not null, FirstAvailable.Count: > 0 })
        {
            errors.Required(path, "exactly one of `exactly` or `firstAvailable` is required");
        }
        if (request.Exactly is { } exact) Choice(exact.Selectors, exact.AllocationMode, exact.Count, $"{path}.exactly", errors);
        Tolerations(request.Exactly?.Tolerations ?? [], $"{path}.exactly", errors);
        errors.AtMost($"{path}.firstAvailable", request.FirstAvailable.Count, MaxChoices);
        errors.Unique($"{path}.firstAvailable", request.FirstAvailable, choice => choice.Name, ".name");
        foreach (var (choice, at) in request.FirstAvailable.At($"{path}.firstAvailable").Take(MaxChoices))
        {
            Choice(choice.Selectors, choice.AllocationMode, choice.Count, at, errors);
            Tolerations(choice.Tolerations, at, errors);
        }
    }

    private static void Tolerations(IReadOnlyList<DeviceToleration> tolerations, string path, FieldErrors errors)
    {
        foreach (var (toleration, at) in tolerations.At($"{path}.tolerations"))
        {
            if (toleration is not { Operator: TolerationOperator.Exists, Value.Length: > 0 }) continue;
            errors.Invalid($"{at}.value", toleration.Value, "must be empty for operator `Exists`");
        }
    }

    private static void Choice(IReadOnlyList<DeviceSelector> selectors, string mode, long count, string path, FieldErrors errors)
    {
        DeviceRules.Selectors(selectors, $"{path}.selectors", errors);
        errors.OneOf($"{path}.allocationMode", mode, DeviceAllocationMode.All, DeviceAllocationMode.ExactCount);
        if (mode == DeviceAllocationMode.ExactCount) errors.Positive($"{path}.count", count);
        else if (count != 0) errors.Invalid($"{path}.count", count, $"must not be specified when allocationMode is '{mode}'");
    }
}
