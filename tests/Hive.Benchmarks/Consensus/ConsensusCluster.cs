using System.Diagnostics;
using System.Globalization;
using Hive.TestKit;

namespace Hive.Benchmarks.Consensus;

/// <summary>Three members on loopback, each a process with its own data.</summary>
internal sealed class ConsensusCluster(string kind) : IAsyncDisposable
{
    private const int Size = 3;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly string _folder = Directory.CreateTempSubdirectory("hive-consensus-").FullName;
    private readonly string _ports = string.Join(',', FreePorts.Take(Size));
    private readonly Process?[] _members = new Process?[Size];
    private readonly AcknowledgementBook?[] _books = new AcknowledgementBook?[Size];

    public static async Task<ConsensusCluster> StartAsync(string kind)
    {
        var cluster = new ConsensusCluster(kind);
        try
        {
            await cluster.StartAsync(Enumerable.Range(0, Size));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public AcknowledgementBook Book(int member) => _books[member]!;

    public static IEnumerable<int> AllBut(int member) => Enumerable.Range(0, Size).Where(one => one != member);

    /// <summary>Starts members together: they may wait for each other.</summary>
    public async Task StartAsync(IEnumerable<int> members)
    {
        int[] all = [.. members];
        foreach (int member in all)
        {
            string folder = Path.Combine(_folder, $"{member}");
            _books[member] ??= new AcknowledgementBook(folder + ".acknowledged");
            _members[member] = Tool.Start(Environment.ProcessPath!,
                [MemberProgram.Name, kind, member.ToString(CultureInfo.InvariantCulture), _ports, folder]);
            _members[member]!.ErrorDataReceived += (_, _) => { };
            _members[member]!.BeginErrorReadLine();
        }
        foreach (int member in all)
            if (await AnswerAsync(member) != MemberProgram.Ready)
            {
                throw new InvalidOperationException($"member {member} of {kind} did not start");
            }
    }

    /// <summary>The one member that leads, once there is one.</summary>
    public async Task<int> LeaderAsync()
    {
        int[] leaders = [];
        await Poll.UntilAsync(
            () =>
            {
                leaders = [.. Enumerable.Range(0, Size).Where(member => _members[member] is not null && Book(member).IsLeader)];
                return Task.FromResult(leaders.Length == 1);
            },
            $"{kind} has a leader", Patience);
        return leaders[0];
    }

    /// <summary>Gives an order and waits for its answer.</summary>
    public async Task<string> AskAsync(int member, string order)
    {
        await _members[member]!.StandardInput.WriteLineAsync(order);
        await _members[member]!.StandardInput.FlushAsync();
        return await AnswerAsync(member);
    }

    /// <summary>Processor time that all members have used.</summary>
    public TimeSpan ProcessorTime()
    {
        TimeSpan sum = TimeSpan.Zero;
        foreach (Process member in _members.OfType<Process>())
        {
            member.Refresh();
            sum += member.TotalProcessorTime;
        }
        return sum;
    }

    /// <summary>SIGKILL for all that are named, at once.</summary>
    public async Task KillAsync(params int[] members)
    {
        foreach (int member in members) _members[member]!.Kill();
        foreach (int member in members)
        {
            await _members[member]!.WaitForExitAsync();
            _members[member]!.Dispose();
            _members[member] = null;
            Book(member).IsLeader = false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync([.. Enumerable.Range(0, Size).Where(member => _members[member] is not null)]);
        foreach (AcknowledgementBook? book in _books) book?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<string> AnswerAsync(int member) =>
        await _members[member]!.StandardOutput.ReadLineAsync().WaitAsync(Patience)
            ?? throw new InvalidOperationException($"member {member} of {kind} has ended");
}
