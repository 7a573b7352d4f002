using System.Diagnostics;

namespace Hive.Jepsen.Members;

/// <summary>
/// Changes the membership with <c>hive member</c>, as an operator would. If a command fails, for
/// example because there is no leader, it is repeated.
/// </summary>
public sealed class Membership
{
    /// <summary>Longer than any other fault lasts.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly string _hive;
    private readonly string _clusterFile;
    private readonly string _profile;
    private readonly string _folder;
    private readonly IReadOnlyList<QueenSlot> _queens;
    private readonly QueenSlot? _spare;

    internal Membership(
        string hive, string clusterFile, string profile, string folder, IReadOnlyList<QueenSlot> queens, QueenSlot? spare) =>
        (_hive, _clusterFile, _profile, _folder, _queens, _spare) = (hive, clusterFile, profile, folder, queens, spare);

    private QueenSlot Spare => _spare ?? throw new InvalidOperationException("the run asked for no spare node");

    /// <summary>Deletes all data of a queen. Its process must be stopped.</summary>
    public void LoseData(int member) => Wipe(_queens[member]);

    /// <summary>Adds a queen that has never run, starts it, and waits until it votes.</summary>
    public async Task JoinAsync(int member)
    {
        QueenSlot queen = _queens[member];
        await AddAsync(queen.Name, queen.Addresses);
        queen.Process.Start();
        await AddAsync(queen.Name, queen.Addresses, "--wait");
    }

    /// <summary>
    /// Removes a queen that has lost its data and adds it again, with the same name and addresses
    /// but a new id. Starts it and waits until it votes.
    /// </summary>
    public async Task RejoinAsync(int member)
    {
        QueenSlot queen = _queens[member];
        await RemoveAsync(queen.Name);
        await AddAsync(queen.Name, queen.Addresses);
        queen.StartAs(queen.Start with { ClusterFile = _clusterFile });
        queen.Process.LetGo();
        await AddAsync(queen.Name, queen.Addresses, "--wait");
    }

    /// <summary>
    /// Replaces a queen that is stopped for ever by a new one with another name and other ports.
    /// Starts the new one, and waits until it votes and the old one is removed.
    /// </summary>
    public async Task ReplaceAsync(int member)
    {
        QueenSlot queen = _queens[member];
        string old = queen.Name;
        (string name, QueenAddresses addresses) = queen.Next();
        await AddAsync(name, addresses);
        queen.MoveOn();
        queen.StartAs(queen.Start with { ClusterFile = _clusterFile });
        queen.Process.LetGo();
        await RunAsync(["replace", old, name, .. Options(addresses)],
            refusal => refusal.Contains($"no member is called \"{old}\"", StringComparison.Ordinal));
    }

    /// <summary>
    /// Adds a learner on the spare node, waits until it has the log, and promotes it to a voter.
    /// </summary>
    public async Task AddSpareAsync()
    {
        await AddAsync(Spare.Name, Spare.Addresses, "--learner");
        Spare.Process.Start();
        await AddAsync(Spare.Name, Spare.Addresses, "--learner", "--wait");
        await RunAsync(["promote", Spare.Name], refusal => refusal.Contains("votes already", StringComparison.Ordinal));
    }

    /// <summary>Removes the queen on the spare node.</summary>
    /// <returns>True if its process then ended by itself.</returns>
    public Task<bool> RemoveSpareAsync() => RemoveRunningAsync(Spare);

    /// <summary>Removes a running queen. Afterwards it is stopped and its data is deleted.</summary>
    /// <returns>True if its process ended by itself.</returns>
    public Task<bool> RemoveRunningAsync(int member)
    {
        _queens[member].Process.Hold();
        return RemoveRunningAsync(_queens[member]);
    }

    internal IReadOnlyList<string> SpareCrashes() => _spare?.Process.Crashes() ?? [];

    /// <summary>Ends the queen on the spare node, if there is one.</summary>
    internal Task EndAsync() => _spare?.Process.EndAsync() ?? Task.CompletedTask;

    private async Task<bool> RemoveRunningAsync(QueenSlot queen)
    {
        queen.Process.LetEnd();
        await RemoveAsync(queen.Name);
        bool ended = await queen.Process.EndsByItselfAsync();
        Wipe(queen);
        return ended;
    }

    private Task RemoveAsync(string name) =>
        RunAsync(["remove", name, "--cluster", _clusterFile], refusal => refusal.Contains("no member is called", StringComparison.Ordinal));

    private Task AddAsync(string name, QueenAddresses addresses, params string[] more) =>
        RunAsync(["add", name, .. Options(addresses), .. more], _ => false);

    /// <param name="isDone">Returns true if an error shows that an earlier attempt succeeded.</param>
    private async Task RunAsync(string[] command, Func<string, bool> isDone)
    {
        long start = Stopwatch.GetTimestamp();
        string[] whole = ["member", .. command, "--profile", _profile];
        while (true)
        {
            (bool ok, string output) = await Tool.TryAsync(_hive, whole);
            if (ok || isDone(output)) return;
            if (Stopwatch.GetElapsedTime(start) > Timeout)
            {
                throw new TimeoutException($"hive member {string.Join(' ', command)} does not succeed: {output.Trim()}");
            }
            await Task.Delay(Pause);
        }
    }

    private string[] Options(QueenAddresses addresses) =>
        ["--peer", addresses.Peer, "--etcd", addresses.Etcd, "--api", addresses.Api, "--cluster", _clusterFile];

    private void Wipe(QueenSlot queen) => QueenFiles.Of(_folder, queen.Name).Empty();
}
