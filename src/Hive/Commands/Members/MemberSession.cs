using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Etcd;
using Hive.Configuration;
using Hive.Context;
using Hive.Installation;
using Hive.Objects.Yaml;
using Hive.Terminal;

namespace Hive.Commands.Members;

/// <summary>
/// One run of a member command: the connection to the cluster, the related files, and progress
/// messages on standard error.
/// </summary>
internal sealed class MemberSession(CommandContext context, EtcdClient client, string? clusterFile, OutputForm form)
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// A learner that lacks at most this many entries counts as caught up, because clients may
    /// continue to write.
    /// </summary>
    private const long CaughtUpEntries = 1_000;

    public Task<MemberTable> ReadAsync(CancellationToken cancellation) =>
        MemberTable.ReadAsync(client, context.Settings, Entered, cancellation);

    /// <summary>Prints the result as a table or in a machine-readable format.</summary>
    public void Print(JsonObject result, Action<TextWriter> table)
    {
        if (form == OutputForm.Json) Output.Lines(Output.Json(result));
        else if (form == OutputForm.Yaml) Console.Write(YamlWriter.Write(result));
        else table(Console.Out);
    }

    public void Tell(string line) => Console.Error.WriteLine(line);

    /// <summary>
    /// Adds a queen to the cluster, creates everything that it needs, and prints how to start it.
    /// </summary>
    public async Task<QueenEntry> AddAsync(QueenEntry wanted, bool learner, CancellationToken cancellation)
    {
        (QueenEntry entry, bool isNew, MemberFiles files) = await EnterAsync(wanted, learner, cancellation);
        string start = ShellCommand.Of($"{HiveProgram.Path} queen --cluster {files.File} --name {entry.Name}").ToString();
        Print(
            new JsonObject
            {
                ["member"] = MemberTable.Id(entry.Id.Value),
                ["name"] = entry.Name,
                ["learner"] = learner,
                ["clusterFile"] = files.File,
                ["start"] = start,
            },
            output => output.Write($"""
                {entry.Name} ({MemberTable.Id(entry.Id.Value)}) is a member {(isNew ? "now" : "already")}. It gets the log as soon as it runs{(learner ? ", and stays a learner" : ", and votes once it has caught up")}.
                It was added to {files.File}; its certificate is in {files.Certificates}.
                Start it (on another machine: copy both there first, to the same places):

                  {start}


                """));
        return entry;
    }

    /// <summary>
    /// Adds a queen to the cluster and to the cluster file, and creates its certificate. Continues
    /// if an interrupted run has already added it.
    /// </summary>
    public async Task<(QueenEntry Entry, bool IsNew, MemberFiles Files)> EnterAsync(
        QueenEntry wanted, bool learner, CancellationToken cancellation)
    {
        MemberFiles files = FindFiles()
            ?? throw new UsageException("there is no cluster file next to the client profile: choose it with --cluster FILE");
        files.CheckAdd(wanted);
        string peerUrl = "https://" + wanted.Peer;
        EtcdMember? known = (await ReadAsync(cancellation)).Members.FirstOrDefault(
            m => m.PeerUrls.Contains(peerUrl) || m.Name == wanted.Name);
        if (known is not null && (!known.PeerUrls.Contains(peerUrl) || (known.Name.Length > 0 && known.Name != wanted.Name)))
        {
            throw new MemberCommandException(
                $"{MemberTable.Title(known)} at {string.Join(',', known.PeerUrls)} is already a member: choose another name and address, or remove it first");
        }
        bool hasMissedRestore = files.Adopt(await ReadClusterIdAsync(cancellation), context.Settings);
        ulong id = known?.Id ?? await AddAsync(peerUrl, learner, cancellation);
        QueenEntry entry = files.Queens.FirstOrDefault(q => q.Id.Value == id) ?? wanted with { GivenId = MemberTable.Id(id) };
        files.Add(entry);
        if (hasMissedRestore) Tell($"{files.File} was from before a restore of the cluster, and now has the cluster's new identity");
        return (entry, known is null, files);
    }

    /// <summary>Promotes a learner as soon as it has caught up, and waits until it votes.</summary>
    public async Task PromoteAsync(EtcdMember member, CancellationToken cancellation)
    {
        if (!member.IsLearner) throw new MemberCommandException($"{MemberTable.Title(member)} votes already");
        EtcdMembersAnswer answer = await client.PromoteMemberAsync(member.Id, cancellation);
        while (answer.Error?.Contains(Hive.Etcd.EtcdErrors.LearnerNotReady.Message, StringComparison.Ordinal) == true)
        {
            await UntilCaughtUpAsync(member.Id, votes: false, cancellation);
            await Task.Delay(Look, TimeProvider.System, cancellation);
            answer = await client.PromoteMemberAsync(member.Id, cancellation);
        }
        if (answer.Error is { } error) throw new MemberCommandException($"{MemberTable.Title(member)} was not promoted: {error}");
        await UntilCaughtUpAsync(member.Id, votes: true, cancellation);
    }

    /// <summary>Waits until a member has the log or votes. Prints each change of its progress.</summary>
    public async Task UntilCaughtUpAsync(ulong id, bool votes, CancellationToken cancellation)
    {
        for (string said = ""; ;)
        {
            MemberTable table = await ReadAsync(cancellation);
            EtcdMember member = table.Find(MemberTable.Id(id));
            (bool done, string progress) = Progress(table, member, votes);
            if (progress != said) Tell(said = progress);
            if (done) return;
            await Task.Delay(Look, TimeProvider.System, cancellation);
        }
    }

    /// <summary>Removes a member, unless too few members would remain that answer.</summary>
    public async Task RemoveAsync(EtcdMember member, bool force, CancellationToken cancellation)
    {
        MemberFiles? files = FindFiles();
        MemberTable table = await ReadAsync(cancellation);
        EtcdMember[] remaining = [.. table.Members.Where(m => m.Id != member.Id && !m.IsLearner)];
        int answering = remaining.Count(m => table.Answers(m.Id));
        if (!force && !member.IsLearner && answering <= remaining.Length / 2 && remaining.Length > 0)
        {
            throw new MemberCommandException(
                $"only {answering} of the {remaining.Length} voters that would remain answer: without {MemberTable.Title(member)} there would be no quorum. "
                + $"Start the others first ({string.Join(", ", remaining.Where(m => !table.Answers(m.Id)).Select(MemberTable.Title))}), or use --force");
        }
        bool isRunningVoter = !member.IsLearner && table.Answers(member.Id);
        if (!force && isRunningVoter && remaining.Length > 0) await AwaitSuccessorAsync(member, cancellation);

        EtcdMembersAnswer answer = await client.RemoveMemberAsync(member.Id, cancellation);
        if (answer.Error is { } error) throw new MemberCommandException($"{MemberTable.Title(member)} was not removed: {error}");
        files?.Remove(new MemberId(member.Id));
        await TellWhatRemainsAsync(member, table.Answers(member.Id), cancellation);
    }

    private async Task AwaitSuccessorAsync(EtcdMember member, CancellationToken cancellation)
    {
        if (context.IsStoreOnly) return;
        await QueenSuccession.WarnOfUncallableNodesAsync(context.Client, Tell, cancellation);
        if (await QueenSuccession.AwaitSecondQueenAsync(context.Client, Tell, cancellation)) return;

        throw new MemberCommandException(
            $"the drones know only one queen, and could lose the cluster without {MemberTable.Title(member)}. "
            + "Check the other queens with `hive status`, or use --force");
    }

    /// <summary>A member that was away has not heard of its removal, and no member can disable its own service.</summary>
    private async Task TellWhatRemainsAsync(EtcdMember member, bool hasAnswered, CancellationToken cancellation)
    {
        if (member.Name.Length == 0) return;
        bool hasEnded = hasAnswered && await RemovedMember.AwaitEndAsync(member, cancellation);
        if (!hasEnded) Tell($"{member.Name} has not confirmed that it stopped. It has no vote any more; stop it if it still runs");
        string unit = SystemdUnits.Instance(SystemdUnits.Queen, member.Name);
        Tell($"If it is installed as a service, run {ShellCommand.Cite($"systemctl disable --now {unit}")} on its machine");
    }

    /// <summary>The files to update. Null if they are not on this machine.</summary>
    private MemberFiles? FindFiles() => MemberFiles.Find(clusterFile, context.ProfileFile, ConsoleReporter.Instance.Warn);

    /// <summary>
    /// The queens in the cluster file. If no file was specified and the default one cannot be read,
    /// it may belong to something else and is ignored.
    /// </summary>
    private IReadOnlyList<QueenEntry> Entered()
    {
        try
        {
            return FindFiles()?.Queens ?? [];
        }
        catch (UsageException unreadable) when (clusterFile is null)
        {
            Tell($"a member that has never run is shown without its name: {unreadable.Message}");
            return [];
        }
    }

    private async Task<ClusterId> ReadClusterIdAsync(CancellationToken cancellation)
    {
        try
        {
            return new ClusterId(await new ArchiveClient(client).ClusterAsync(cancellation));
        }
        catch (EtcdStreamException silence)
        {
            throw new MemberCommandException($"no member was added: {silence.Message}");
        }
    }

    private async Task<ulong> AddAsync(string peerUrl, bool learner, CancellationToken cancellation)
    {
        EtcdMembersAnswer answer = await client.AddMemberAsync([peerUrl], learner, cancellation);
        if (answer.Error is { } error) throw new MemberCommandException($"no member was added: {error}");
        return answer.Added;
    }

    private static (bool Done, string Progress) Progress(MemberTable table, EtcdMember member, bool votes)
    {
        string title = MemberTable.Title(member);
        if (!table.Answers(member.Id)) return (false, $"{title}: {table.StateOf(member.Id)}; waiting for it to run");
        long applied = table.AppliedBy(member.Id) ?? 0, behind = Math.Max(0, table.Furthest - applied);
        if (votes ? !member.IsLearner : behind <= CaughtUpEntries) return (true, $"{title}: {(votes ? "votes" : "has caught up")}");
        double part = table.Furthest == 0 ? 1 : (double)applied / table.Furthest;
        return (false, string.Create(CultureInfo.InvariantCulture,
            $"{title}: learner, {applied} of {table.Furthest} entries ({part:P0}), {behind} behind"));
    }
}
