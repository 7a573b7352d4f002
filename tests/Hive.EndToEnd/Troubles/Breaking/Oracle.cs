using System.Text.Json.Nodes;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>Tells whether an application works, by requests through each node's Ingress and by its Jobs. It reads no diagnosis.</summary>
internal sealed class Oracle(HttpClient http, Application application, Pace pace)
{
    /// <summary>This many good answers in a row end a failure. With fewer, one bad pod of two could pass.</summary>
    private const int GoodInARow = 8;

    /// <summary>A run that has not succeeded this long after it was due has failed.</summary>
    private static readonly TimeSpan RunLimit = TimeSpan.FromSeconds(25);

    private readonly Queue<Task<string?>> _calls = [];
    private DateTimeOffset? _callsFailSince, _jobsFailSince, _due;
    private int _sent, _good;

    /// <summary>Null unless requests or Jobs fail now.</summary>
    public DateTimeOffset? FailsSince => _good < GoodInARow / 2 ? _callsFailSince ?? _jobsFailSince : _jobsFailSince;

    public DateTimeOffset LastFailure { get; private set; }

    public string Problem { get; private set; } = "";

    public bool Works => _good >= GoodInARow && HasRun;

    private bool HasRun { get; set; } = true;

    /// <summary>From now on, <see cref="Works"/> needs new answers, and a run that begins later.</summary>
    public void Restart()
    {
        _good = 0;
        if (!pace.AwaitsJobs) return;
        _due = DateTimeOffset.FromUnixTimeSeconds(((DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60) + 1) * 60);
        (HasRun, _jobsFailSince) = (false, null);
    }

    /// <summary>Sends one request, and takes the results that have arrived.</summary>
    public async Task LookAsync()
    {
        _calls.Enqueue(CallAsync(1 + (_sent++ % Trials.Machines)));
        while (_calls.TryPeek(out Task<string?>? call) && call.IsCompleted)
        {
            string? problem = await _calls.Dequeue();
            _good = problem is null ? _good + 1 : 0;
            if (problem is not null) Fail(ref _callsFailSince, problem);
            else if (_good >= GoodInARow) _callsFailSince = null;
        }
        if (_due is { } due && DateTimeOffset.UtcNow > due) await LookAtRunAsync(due);
        if (_jobsFailSince is not null) LastFailure = DateTimeOffset.UtcNow;
    }

    private void Fail(ref DateTimeOffset? since, string problem)
    {
        (LastFailure, Problem) = (DateTimeOffset.UtcNow, problem);
        since ??= LastFailure;
    }

    /// <summary>No run is due if the owner has deleted or suspended the CronJob.</summary>
    private async Task LookAtRunAsync(DateTimeOffset due)
    {
        bool isOrdered = await application.BatchAsync("cronjobs") is [var cron] && (bool?)cron["spec"]!["suspend"] != true;
        string name = $"report-{due.ToUnixTimeSeconds() / 60}";
        JsonNode? job = (await application.BatchAsync("jobs")).FirstOrDefault(one => $"{one["metadata"]!["name"]}" == name);
        TimeSpan age = DateTimeOffset.UtcNow - due;
        bool isDone = !isOrdered || job?.Condition("Complete") is not null, hasFailed = job?.Condition("Failed") is not null;
        if (isDone) (HasRun, _jobsFailSince) = (true, null);
        else if (hasFailed || age > RunLimit)
        {
            HasRun = false;
            Fail(ref _jobsFailSince, $"job/{name} {(job is null ? "was not made" : hasFailed ? "failed" : "does not finish")}");
        }
        if (isDone || hasFailed || age.TotalMinutes >= 1) _due = due.AddMinutes(1);
    }

    /// <summary>Returns null for a good answer.</summary>
    private async Task<string?> CallAsync(int machine)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{Site.Address(machine)}/cgi-bin/orders");
        request.Headers.Host = $"{application.Space}.test";
        try
        {
            using HttpResponseMessage answer = await http.SendAsync(request);
            return await answer.Content.ReadAsStringAsync() == "rows" ? null : $"requests get {(int)answer.StatusCode}";
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return "requests get no answer";
        }
    }
}
