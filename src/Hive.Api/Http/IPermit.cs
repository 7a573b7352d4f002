using Hive.Api.Protocol;

namespace Hive.Api.Http;

/// <summary>Tells whether an allowed request is still allowed, and how far back it may read.</summary>
internal interface IPermit
{
    /// <summary>False if the caller cannot lose the right to make the request.</summary>
    bool CanBeRevoked { get; }

    /// <summary>
    /// Why the request is no longer allowed, or null. Call it after reading data and before sending
    /// it. Then nothing is sent that was written after a revocation.
    /// </summary>
    StatusError? Revocation();

    /// <summary>Completes with the reason as soon as the request is no longer allowed.</summary>
    Task<StatusError> UntilRevokedAsync(CancellationToken cancellation);

    /// <summary>
    /// The oldest revision that the caller may read. A right within one namespace reaches back only
    /// to its creation, because an earlier namespace of that name may have belonged to others.
    /// </summary>
    long OldestRevision();
}
