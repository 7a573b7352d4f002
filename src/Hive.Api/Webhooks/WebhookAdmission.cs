using Hive.Admission;
using Hive.Api.Authorization;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Webhooks;

/// <summary>
/// Sends a request to a webhook server and waits for the answer, up to <paramref name="timeout"/>.
/// </summary>
public delegate ValueTask<WebhookAnswer> AskWebhook(
    WebhookTarget target, ReadOnlyMemory<byte> question, TimeSpan timeout, CancellationToken cancellation);

/// <summary>
/// Runs the admission chain together with the cluster's webhooks. The order is: rules, mutating
/// policies and webhooks, all these again if the object has changed, allocations, validation and
/// checks, validating webhooks.
/// </summary>
/// <param name="objects">Converts custom resources for webhooks and policies that look at another version than the request's.</param>
/// <param name="authorizer">Answers expressions that use <c>authorizer</c>. If null, each of their checks is denied.</param>
/// <param name="isCopy">True in a branch. Its writes never reach the cluster, so webhooks get them as dry runs.</param>
public sealed class WebhookAdmission(
    AdmissionChain chain, AskWebhook ask, VersionedObjects objects, Authorizer? authorizer = null, bool isCopy = false)
{
    /// <summary>True if any webhook is configured.</summary>
    public static bool IsConfigured(IClusterReader cluster) =>
        cluster.All<MutatingWebhookConfiguration>().Any() || cluster.All<ValidatingWebhookConfiguration>().Any();

    /// <summary>
    /// Null if the write is allowed; <see cref="AdmissionCall.New"/> is then the object to store.
    /// </summary>
    public async ValueTask<Status?> AdmitAsync(AdmissionCall call, CancellationToken cancellation) =>
        chain.Prepare(WithRights(call)) ?? await MutateAsync(call, cancellation) ?? chain.Allocate(call)
            ?? await ConvertAsync(call, cancellation) ?? chain.Validate(call) ?? await JudgeAsync(call, cancellation);

    /// <summary>
    /// Shows a request that makes no object to webhooks and checks: see <see
    /// cref="AdmissionChain.Check"/>. Returns null if it is allowed.
    /// </summary>
    public async ValueTask<Status?> CheckAsync(AdmissionCall call, CancellationToken cancellation) =>
        await MutateAsync(WithRights(call), cancellation) ?? await ConvertAsync(call, cancellation) ?? chain.Check(call)
            ?? await JudgeAsync(call, cancellation);

    private AdmissionCall WithRights(AdmissionCall call)
    {
        call.Rights = question => authorizer is null ? (false, "no authorizer") : WriterRights.Decide(call, question, authorizer);
        return call;
    }

    private async ValueTask<Status?> MutateAsync(AdmissionCall call, CancellationToken cancellation)
    {
        call.DryRun |= isCopy;
        HiveObject before = call.New;
        IReadOnlyList<PolicyInvocation> policies = MutatingPolicies.For(call);
        IEnumerable<PolicyInvocation> due = call.IsPlanned ? policies.Where(policy => policy.NeedsRights) : policies;
        if (await RunPoliciesAsync(call, due, cancellation) is { } failed) return failed;
        var asked = new List<(AdmissionWebhook Webhook, int Seen)>();
        int changes = 0;
        foreach (AdmissionWebhook webhook in AdmissionWebhook.Mutating(call.Cluster))
        {
            if (await ConvertAsync(call, cancellation) is { } unconverted) return unconverted;
            if (WebhookOrder.For(call, webhook, out Status? refused) is not { } order)
            {
                if (refused is not null) return refused;
                continue;
            }
            (Status? denied, bool changed) = await SettleAsync(call, order, cancellation);
            if (denied is not null) return denied;
            if (changed) changes++;
            asked.Add((webhook, changes));
        }
        if (ReferenceEquals(call.New, before)) return null;
        if (chain.Prepare(call) is { } unprepared) return unprepared;
        before = call.New;
        if (await RunPoliciesAsync(call, MutatingPolicies.Again(call, policies), cancellation) is { } failedAgain) return failedAgain;
        bool again = !ReferenceEquals(call.New, before);
        foreach ((AdmissionWebhook webhook, int seen) in asked)
        {
            if (!webhook.IsAskedAgain || (seen == changes && !again)) continue;
            if (await ConvertAsync(call, cancellation) is { } unconverted) return unconverted;
            if (WebhookOrder.For(call, webhook, out _) is not { } order) continue;
            (Status? denied, bool changed) = await SettleAsync(call, order, cancellation);
            if (denied is not null) return denied;
            again |= changed;
        }
        return again ? chain.Prepare(call) : null;
    }

    private async ValueTask<Status?> RunPoliciesAsync(
        AdmissionCall call, IEnumerable<PolicyInvocation> invocations, CancellationToken cancellation)
    {
        foreach (PolicyInvocation invocation in invocations)
        {
            if (await ConvertAsync(call, [invocation.Version], cancellation) is { } unconverted) return unconverted;
            if (invocation.Run(out ObjectChange change) is { } denied) return denied;
            if (await ConvertBackAsync(call, change, cancellation) is { } failed) return failed;
        }
        return null;
    }

    private async ValueTask<(Status? Denied, bool Changed)> SettleAsync(
        AdmissionCall call, WebhookOrder order, CancellationToken cancellation)
    {
        ObjectChange change = order.Change ?? throw Invariant.Fail("a validating webhook was asked for changes");
        Status? denied = order.Settle(await AskAsync(order, cancellation)) ?? await ConvertBackAsync(call, change, cancellation);
        return (denied, change.IsMade);
    }

    private async ValueTask<Status?> ConvertBackAsync(AdmissionCall call, ObjectChange change, CancellationToken cancellation)
    {
        if (change.Foreign is not { } foreign) return null;
        Outcome<HiveObject> outcome = await objects.ConvertAsync(change.Version, foreign, call.Kind, cancellation);
        if (!outcome.TryGet(out HiveObject? converted, out StatusError? error)) return StatusEncoding.Document(error);
        change.Accept(converted);
        return null;
    }

    /// <summary>Makes the other versions of the call's objects that webhooks and policies want to see. Null: all are there.</summary>
    private ValueTask<Status?> ConvertAsync(AdmissionCall call, CancellationToken cancellation) =>
        VersionedObjects.AreConverted(call.Kind) ? ConvertAsync(call, WantedVersions.Of(call), cancellation) : default;

    private async ValueTask<Status?> ConvertAsync(AdmissionCall call, IEnumerable<KindDefinition> versions, CancellationToken cancellation)
    {
        foreach (KindDefinition version in versions)
        {
            foreach (HiveObject item in new[] { call.New, call.Old }.OfType<HiveObject>())
            {
                if (call.FindForm(item, version) is not null) continue;
                if (!(await objects.ConvertAsync(call.Kind, item, version, cancellation)).TryGet(out HiveObject? converted,
                    out StatusError? error))
                {
                    return StatusEncoding.Document(error);
                }
                call.AddForm(item, version, converted);
            }
        }
        return null;
    }

    /// <summary>Calls all validating webhooks at the same time, because none can change the object.</summary>
    private async ValueTask<Status?> JudgeAsync(AdmissionCall call, CancellationToken cancellation)
    {
        var orders = new List<WebhookOrder>();
        foreach (AdmissionWebhook webhook in AdmissionWebhook.Validating(call.Cluster))
        {
            if (WebhookOrder.For(call, webhook, out Status? refused) is { } order) orders.Add(order);
            else if (refused is not null) return refused;
        }
        WebhookAnswer[] answers = await Task.WhenAll(orders.Select(order => AskAsync(order, cancellation).AsTask()));
        for (int i = 0; i < answers.Length; i++)
        {
            if (orders[i].Settle(answers[i]) is { } denied) return denied;
        }
        return null;
    }

    private ValueTask<WebhookAnswer> AskAsync(WebhookOrder order, CancellationToken cancellation) =>
        ask(WebhookTarget.Of(order.Webhook.Client), order.Body, TimeSpan.FromSeconds(order.Webhook.Seconds), cancellation);
}
