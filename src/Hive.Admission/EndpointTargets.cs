using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Refuses loopback and link-local addresses in the endpoints that users write. Controllers may
/// write them, because the queens and pods of a cluster on one machine have such addresses.
/// </summary>
public sealed class EndpointTargets : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call.IsDelete || call.New is not (Endpoints or EndpointSlice) || ControllerWrites.IsController(call.Writer)) return null;
        var stored = AddressesOf(call.Old).Select(address => address.Text).ToHashSet(StringComparer.Ordinal);
        var errors = new FieldErrors();
        foreach (var (text, field) in AddressesOf(call.New).Where(address => !stored.Contains(address.Text)))
        {
            if (AddressRules.Routable(text) is { } problem) errors.Invalid(field, text, problem);
        }
        return errors.None ? null : call.Kind.InvalidStatus(call.New.Name, errors.Causes);
    }

    internal static IEnumerable<(string Text, string Field)> AddressesOf(HiveObject? item) => item switch
    {
        Endpoints endpoints => endpoints.Subsets.SelectMany((subset, s) => subset.Addresses
            .Select((address, i) => (address.Ip, $"subsets[{s}].addresses[{i}].ip"))
            .Concat(subset.NotReadyAddresses.Select((address, i) => (address.Ip, $"subsets[{s}].notReadyAddresses[{i}].ip")))),
        EndpointSlice slice => slice.Endpoints
            .SelectMany((endpoint, e) => endpoint.Addresses.Select((address, i) => (address, $"endpoints[{e}].addresses[{i}]"))),
        _ => [],
    };
}
