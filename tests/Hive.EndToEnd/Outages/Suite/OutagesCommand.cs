using System.Globalization;
using System.Runtime.InteropServices;
using Hive.TestKit;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary><c>./test outages</c>: runs rounds, and ends with one line of counts. After a failure it goes on with a new cluster.</summary>
internal sealed class OutagesCommand(Invocation call, string logs)
{
    private const int Misuse = 2, Interrupted = 130;
    private readonly Lock _output = new();
    private readonly List<string> _failed = [];
    private readonly CostTable _table = new();
    private int _passed;

    public static async Task<int> Main(string[] arguments)
    {
        using var stop = new CancellationTokenSource();
        void Interrupt(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
        using PosixSignalRegistration first = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt),
            second = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
        try
        {
            if (arguments is ["troubles", .. var rest]) return await Troubles.Breaking.TroublesCommand.RunAsync(rest, stop.Token);
            if (arguments is ["shop", .. var words]) return await EndToEnd.Shop.ShopCommand.RunAsync(words, stop.Token);
            if (arguments is ["owner-times"]) return await EndToEnd.Shop.OwnerTimes.RunAsync(stop.Token);
            if (arguments is ["standby", .. var steps]) return await Failovers.FailoverCommand.RunAsync(steps, stop.Token);
            if (arguments is ["returns", .. var returns]) return await Returns.ReturnCommand.RunAsync(returns, stop.Token);
            if (arguments is ["copies", .. var given]) return await Copies.CopiesCommand.RunAsync(given, stop.Token);
            if (arguments is ["installed", .. var scenes]) return await Upgrading.InstalledUpgrades.RunAsync(scenes, stop.Token);
            if (arguments is ["neighbours", .. var own]) return await Neighbours.NeighboursCommand.RunAsync(own, stop.Token);
            var call = Invocation.Parse(arguments);
            Needs.Root();
            string name = string.Create(CultureInfo.InvariantCulture, $"{DateTime.Now:yyyyMMdd-HHmmss}-{Environment.ProcessId}");
            string logs = Directory.CreateDirectory(Path.Combine(Tool.Repository, "artifacts", "outages", name)).FullName;
            return await new OutagesCommand(call, logs).RunAsync(stop.Token);
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            return Interrupted;
        }
        catch (Exception refusal) when (refusal is FormatException or UnmetNeedException)
        {
            await Console.Error.WriteLineAsync(
                refusal is FormatException ? $"{refusal.Message}\n\n{Invocation.Usage}" : $"the outage suite {refusal.Message}");
            return Misuse;
        }
    }

    private async Task<int> RunAsync(CancellationToken cancellation)
    {
        Say($"logs are in {logs}{(call.Seed is { } seed ? $"; the seed is {seed}" : "")}");
        TimeSpan start = Period.Now;
        using IEnumerator<(Act[] Acts, string Repeat)> rounds = call.Rounds.TakeWhile(_ => Period.Now - start < call.Limit).GetEnumerator();
        while (rounds.MoveNext())
        {
            var options = new RackOptions(call.Runtime, call.Program, Path.Combine(logs, $"cluster-{_failed.Count + 1}"))
            {
                // Random rounds have no end, and may draw any situation.
                CanSlowSyncs = call.Seed is not null || call.Rounds.Any(round => round.Acts[0].Situation is Situations.AllDisksSlow),
            };
            await using var cluster = new Rounds(options, line => Say($"   {line}"));
            while (await PassesAsync(cluster, rounds.Current.Acts, rounds.Current.Repeat, cancellation))
            {
                if (!rounds.MoveNext()) break;
            }
        }
        foreach (string line in _table.Lines()) Console.WriteLine(line);
        foreach (string repeat in _failed) Say($"to repeat a failure: ./test outages {repeat}");
        Say($"{(Period.Now - start).TotalMinutes:0.0} minutes");
        Console.WriteLine($"{_passed} passed, {_failed.Count} failed, 0 skipped");
        return _failed.Count == 0 ? 0 : 1;
    }

    private async Task<bool> PassesAsync(Rounds cluster, Act[] acts, string repeat, CancellationToken cancellation)
    {
        Say($"== round {_passed + _failed.Count + 1}: {string.Join<Act>(" + ", acts)}");
        string[] broken = await cluster.RunAsync(acts, cancellation);
        if (acts is [{ Situation: MachineFault fault, Role: { } role }]) broken = [.. broken, .. _table.Add(fault, role, cluster.LastCost)];
        foreach (string promise in broken) Say($"   FAILED: {promise}");
        Say(broken.Length == 0 ? "   passed" : $"   to repeat it: ./test outages {repeat}");
        if (broken.Length == 0) _passed++;
        else _failed.Add(repeat);
        return broken.Length == 0;
    }

    private void Say(string text)
    {
        string line = string.Create(CultureInfo.InvariantCulture, $"{DateTime.Now:HH:mm:ss} {text}");
        lock (_output)
        {
            Console.WriteLine(line);
            File.AppendAllLines(Path.Combine(logs, "run.log"), [line]);
        }
    }
}
