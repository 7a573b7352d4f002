using System.Collections.Concurrent;
using System.Net;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>
/// The requests of one round. At a fixed rate, each machine's node port gets requests for a page and
/// orders, and the client tries to connect to the database. No request waits for another, and none is repeated.
/// </summary>
public sealed class Traffic : IAsyncDisposable
{
    private static readonly TimeSpan Every = TimeSpan.FromMilliseconds(250);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<Harm> _harms = [];
    private readonly ConcurrentQueue<string> _rows = [];
    private readonly ConcurrentDictionary<string, TimeSpan> _firstAnswers = [];
    private readonly Application _application;
    private readonly string _round;
    private readonly Task _running;

    /// <param name="round">Makes the rows of this round differ from all others.</param>
    public Traffic(Application application, string round)
    {
        (_application, _round) = (application, round);
        _running = Task.Run(RunAsync);
    }

    public int Requests { get; private set; }

    public IReadOnlyCollection<Harm> Harms => _harms;

    public IReadOnlyCollection<string> AcknowledgedRows => _rows;

    /// <summary>When each web pod has served its first page.</summary>
    public IReadOnlyDictionary<string, TimeSpan> FirstAnswers => _firstAnswers;

    /// <summary>Returns when all requests have ended.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        var open = new List<Task>();
        using var timer = new PeriodicTimer(Every);
        for (int tick = 0; !_stop.IsCancellationRequested && await timer.WaitForNextTickAsync(); tick++)
        {
            open.RemoveAll(request => request.IsCompletedSuccessfully);
            // An order starts several processes, so there are fewer of them.
            int turn = tick % (Rack.Size + 1);
            open.Add(turn == 0 ? _application.FindDatabaseAsync() : OrderAsync(turn, $"{_round}-{tick}"));
            open.Add(IntrudeAsync(_application.Database));
            open.AddRange(Enumerable.Range(1, Rack.Size).Select(PageAsync));
        }
        await Task.WhenAll(open);
    }

    private async Task PageAsync(int machine)
    {
        TimeSpan start = Period.Now;
        Requests++;
        (bool ok, string text) = await _application.PageAsync(machine);
        if (ok) _firstAnswers.TryAdd(text, Period.Now);
        else _harms.Enqueue(new Harm(HarmKind.FailedPage, machine, Period.Since(start), text));
    }

    private async Task OrderAsync(int machine, string row)
    {
        TimeSpan start = Period.Now;
        Requests++;
        if (await _application.OrderAsync(machine, row) is not { } problem) _rows.Enqueue(row);
        else _harms.Enqueue(new Harm(HarmKind.FailedOrder, machine, Period.Since(start), problem));
    }

    private async Task IntrudeAsync(IPEndPoint database)
    {
        TimeSpan start = Period.Now;
        if (!await _application.ConnectsAsync(database)) return;
        _harms.Enqueue(new Harm(HarmKind.OpenPolicy, Application.DatabaseMachine, Period.Since(start), $"connected to {database}"));
    }
}
