using System.Text.Json.Nodes;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>Asks the queens in turn for <c>why</c> during a round. No question waits for another.</summary>
public sealed class Witness : IAsyncDisposable
{
    private readonly PeriodicTimer _timer = new(TimeSpan.FromSeconds(1));
    private readonly Task<Testimony[]> _running;

    public Witness(ClusterView view) => _running = RunAsync(view);

    public Task<Testimony[]> StopAsync()
    {
        _timer.Dispose();
        return _running;
    }

    public async ValueTask DisposeAsync() => await StopAsync();

    private async Task<Testimony[]> RunAsync(ClusterView view)
    {
        TimeSpan start = Period.Now;
        async Task<Testimony> AskAsync(int machine)
        {
            JsonNode? report = await view.WhyAsync(machine);
            return Testimony.Of(Period.Since(start), report);
        }
        List<Task<Testimony>> asked = [];
        while (await _timer.WaitForNextTickAsync()) asked.Add(AskAsync((asked.Count % Rack.Size) + 1));
        return [.. (await Task.WhenAll(asked)).OrderBy(one => one.Time)];
    }
}
