using System.Security.Cryptography;
using Hive.Api.Documents;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;

namespace Hive.Api.Drones;

/// <summary>
/// Sends a drone the network policies of its pods. Without <c>after</c>, the answer includes every
/// write that was acknowledged before the request; a drone uses this before it connects a pod. With
/// <c>after=TAG</c>, the answer waits until the policies have changed since that tag.
/// </summary>
public sealed class PolicyFeed(PolicyState state, StoreClient store, ApiLimits limits, TimeProvider time)
{
    public async ValueTask<Outcome<PolicyAnswer>> FindAsync(ApiRequest request, string node)
    {
        string after = request.Query.Text("after");
        if (after.Length == 0)
        {
            return (await store.FreshAsync(request.Cancellation)).TryGet(out _, out StatusError? error) ? Answer(node).Answer : error;
        }
        if (request.Lifetime?.EndWhenOutdated() is { } outdated) return outdated;
        if (!request.TryBecomeStream()) return StatusErrors.Overloaded;
        using var timeout = new CancellationTokenSource(limits.PolicyTimeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, request.Cancellation);
        PolicyPlanner? told = null;
        while (true)
        {
            Task changed = state.Changed;
            // Most changes of pods do not affect any policy.
            if (state.Current.Planner != told || timeout.IsCancellationRequested)
            {
                (PolicyAnswer now, told) = Answer(node);
                if (now.Tag != after || timeout.IsCancellationRequested) return now;
            }
            try
            {
                await changed.WaitAsync(ending.Token);
                // Wait a moment, because a rollout changes many pods one after another.
                await Task.Delay(limits.PolicyGather, time, ending.Token);
            }
            catch (OperationCanceledException) when (!request.Cancellation.IsCancellationRequested)
            {
                // Send the unchanged answer after the time-out, so that the drone sees that its queen is alive.
            }
        }
    }

    private (PolicyAnswer Answer, PolicyPlanner Planner) Answer(string node)
    {
        PlannerAt now = state.Current;
        NodePolicies policies = now.Planner.For(node);
        return (new PolicyAnswer(Convert.ToHexStringLower(SHA256.HashData(EndpointJson.Write(policies)))[..16], now.Revision, policies),
            now.Planner);
    }
}
