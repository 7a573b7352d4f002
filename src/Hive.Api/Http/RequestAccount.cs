using Hive.Api.Protocol;
using Hive.Api.Queues;
using Hive.Primitives;
using Hive.Store;

namespace Hive.Api.Http;

/// <summary>The turn and the budget of one allowed request. A request holds at most one turn, so no two wait for each other.</summary>
internal sealed class RequestAccount(ApiRequest request, Lanes lanes, bool isAdministrator, TimeProvider time) : IDisposable
{
    /// <summary>A request below this part of <see cref="Limits.ApiLimits.WorkBytes"/> needs no turn. Its slot bounds their number.</summary>
    private const int LightPart = 128;

    /// <summary>Admission and conversion do not know their request, so its account flows with the calls.</summary>
    private static readonly AsyncLocal<RequestAccount?> Current = new();

    private Turn? _turn;
    private long _storedWeight;

    /// <summary>False for administrators and the cluster's own components.</summary>
    public bool IsMetered { get; } = !isAdministrator && !request.User.IsSystem;

    /// <summary>The most values that a body of this caller may have.</summary>
    public int MostValues => IsMetered ? request.Limits.BodyValues : int.MaxValue;

    private RouteCost Cost => request.Route?.Cost ?? RouteCost.Plain;

    /// <summary>
    /// Called before the current request waits for a webhook. It keeps only its tenant's share, because the
    /// webhook may call this server, and would time out behind the request that it is to judge.
    /// </summary>
    public static void LetOthersPass() => Current.Value?._turn?.EndWork();

    public void MakeCurrent() => Current.Value = this;

    /// <summary>Runs the costly part of a route in the lane of its row. It gets a thread, because it can take seconds.</summary>
    public async Task<T> WorkAsync<T>(Func<WorkBudget, T> work)
    {
        Invariant.Check(Cost != RouteCost.Plain, "the row of a route with costly work names its class");
        Dispose();
        _turn = await lanes.Of(Cost, isAdministrator).TakeAsync(request.User.Tenant, 1, request.Cancellation);
        TimeSpan timeout = Cost == RouteCost.Plan ? request.Limits.PlanTimeout : request.Limits.QuestionTimeout;
        using var deadline = new CancellationTokenSource(timeout, time);
        long bytes = Math.Min(WorkBudget.RequestBytes, request.Limits.WorkBytes / RequestWeight.PerByte);
        var budget = new WorkBudget(maxBytes: bytes) { Cancellation = request.Cancellation, Deadline = deadline.Token };
        T result = await Task.Factory.StartNew(
            () => work(budget), request.Cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        // Several people share an administrator's name, so a slow one must not hold the tenant's share.
        if (isAdministrator) Dispose();
        else _turn.EndWork();
        return result;
    }

    /// <summary>Waits for the memory for stored objects. A request with a body waits only when that has arrived.</summary>
    public ValueTask AdmitStoredAsync(long weight)
    {
        _storedWeight = weight;
        return request.Access?.Verb is "create" or "update" or "patch" ? default : ReserveAsync(weight);
    }

    /// <summary>Waits for the memory for decoding a body. Returns the refusal of one with too many values.</summary>
    public async ValueTask<StatusError?> AdmitBodyAsync(byte[] body)
    {
        if (!IsMetered) return null;
        int values = BodyValueCounter.Estimate(body, MediaTypes.Bare(request.Http.Request.ContentType ?? ""), MostValues);
        if (values > MostValues) return BodyValueCounter.TooMany(MostValues);
        if (Cost == RouteCost.Plain) await ReserveAsync(_storedWeight + RequestWeight.Of(body.Length, values));
        return null;
    }

    /// <summary>Waits for the memory for sending these objects in a watch. Null if they need no turn.</summary>
    public async ValueTask<Turn?> AdmitEventsAsync(KeyValue[] pairs, CancellationToken cancellation)
    {
        long weight = IsMetered ? pairs.Sum(pair => RequestWeight.Of(pair.Value.Length, 0)) : 0;
        return IsLight(weight) ? null : await lanes.Events.TakeAsync(request.User.Tenant, weight / Lanes.UnitBytes, cancellation);
    }

    /// <summary>Gives the turn back. The request can take another one.</summary>
    public void Dispose()
    {
        _turn?.Dispose();
        _turn = null;
    }

    private bool IsLight(long weight) => weight < request.Limits.WorkBytes / LightPart;

    private async ValueTask ReserveAsync(long weight)
    {
        if (IsLight(weight)) return;
        Dispose();
        // A webhook may belong to the tenant whose write waits for it.
        string share = (request.Access is { IsRead: true } ? "reads of " : "writes of ") + request.User.Tenant;
        _turn = await lanes.Objects.TakeAsync(share, weight / Lanes.UnitBytes, request.Cancellation);
        request.Http.Response.OnStarting(() =>
        {
            _turn?.EndWork();
            return Task.CompletedTask;
        });
    }
}
