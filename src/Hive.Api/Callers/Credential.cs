using System.Collections.Immutable;
using Hive.Api.Protocol;
using Hive.Store;

namespace Hive.Api.Callers;

/// <summary>A token or certificate that was accepted, and that a later change of the store can revoke.</summary>
/// <param name="Keys">The keys of the store on which it depends.</param>
/// <param name="Revocation">Why it is void in a state, or null. Its expiry does not count, so that
/// a session outlasts the token with which it began.</param>
public sealed record Credential(ImmutableArray<string> Keys, Func<StoreSnapshot, StatusError?> Revocation)
{
    /// <summary>Completes when the browser's session ends that stands for the credential. Null without one.</summary>
    public Task? LoggedOut { get; init; }
}
