using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Queues;

namespace Hive.Api.Fairness;

/// <summary>
/// Divides this queen's capacity, similar to API priority and fairness in Kubernetes.
/// Administrators and queens are always served. The cluster's own components share one level,
/// workloads and users another, and callers without credentials a small third one. Renewals of
/// drones' sessions have their own, and so have users whose roles allow everything.
/// </summary>
internal sealed class FairShares(Authorizer authorizer, ApiLimits limits, TimeProvider time)
{
    private readonly PriorityLevel _superusers = new(limits.SuperuserShare, limits, time);
    private readonly PriorityLevel _system = new(limits.SystemShare, limits, time);
    private readonly PriorityLevel _sessions = new(limits.SessionShare, limits, time);
    private readonly PriorityLevel _workloads = new(limits.WorkloadShare, limits, time);
    private readonly PriorityLevel _administrators = new(limits.WorkloadShare, limits, time);
    private readonly PriorityLevel _anonymous = new(limits.AnonymousShare, limits, time);

    /// <summary>The time over which the drones of this queen should spread their watches if it fails.</summary>
    public TimeSpan WatchSpread => TimeSpan.FromTicks(
        Math.Clamp((_system.Streams - limits.UnspreadStreams) * limits.SpreadPerStream.Ticks, 0, limits.LongestSpread.Ticks));

    /// <summary>Returns a slot for the request. Null if the caller must try again later.</summary>
    public ValueTask<RequestPlace?> EnterAsync(ApiRequest request)
    {
        Caller user = request.User;
        if (!user.IsAuthenticated)
        {
            return _anonymous.EnterAsync(request.Http.Connection.RemoteIpAddress?.ToString() ?? "", request.Cancellation);
        }
        // Superusers have no limit for each caller. The limit of their level is as high as the process allows.
        if (user.IsSuperuser) return _superusers.EnterAsync(request.Http.Connection.Id, request.Cancellation);
        if (user.NodeName.Length > 0 && DronePaths.IsRenewal(request.Path)) return _sessions.EnterAsync(user.Name, request.Cancellation);
        if (user.IsSystem) return _system.EnterAsync(user.Name, request.Cancellation);
        return (authorizer.IsAdministrator(user) ? _administrators : _workloads).EnterAsync(user.Tenant, request.Cancellation);
    }
}
