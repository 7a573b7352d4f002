using System.Net.Sockets;
using Hive.Api.Storage;
using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>
/// Ends the announced absence of a drone whose machine is gone. The leader calls the drone's port
/// every second. A running machine refuses the connection, and one that is off does not answer.
/// </summary>
/// <param name="answers">Usually <see cref="AnswersAsync"/>.</param>
internal sealed class AbsenceWatch(
    IQueen queen, ObjectStorage storage, StoreClient store, Func<DroneAddress, CancellationToken, Task<bool>> answers, TimeProvider time)
{
    /// <summary>Calls are counted, not seconds, so that a pause of this queen costs only one.</summary>
    public const int SilentCalls = 3;

    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);
    private static readonly byte[] Prefix = KeySpace.Bytes(ObjectStorage.PrefixOf(KindOf<Node>.Definition, ""));
    private static readonly byte[] Annotation = KeySpace.Bytes(NodeAbsence.Annotation);

    /// <summary>For each absent node, the calls in a row that it has not answered.</summary>
    private Dictionary<string, int> _missed = [];

    /// <summary>Runs until the term is lost. Without an absent node, it wakes only when a node changes.</summary>
    public async Task LeadAsync(Term term, LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        _missed = [];
        using var absent = new Published<Stored<Node>[]>(queen, [ObjectStorage.PrefixOf(KindOf<Node>.Definition, "")], FindAbsent);
        while (true)
        {
            Task changed = absent.Changed, pause = Task.Delay(Round, time, cancellation);
            Stored<Node>[] nodes = absent.Current;
            await CallAsync(nodes, term, cancellation);
            await run.IdleAsync(pause);
            if (nodes.Length == 0) await run.IdleAsync(changed.WaitAsync(cancellation));
        }
    }

    /// <summary>False only if the network says nothing, or that the machine cannot be reached.</summary>
    public static async Task<bool> AnswersAsync(DroneAddress drone, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Round);
        try
        {
            using Socket socket = Dialing.CreateSocket();
            await socket.ConnectAsync(drone.Host, drone.Port, limit.Token);
            return true;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode is not (SocketError.HostUnreachable or SocketError.HostDown or SocketError.NetworkUnreachable);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
        catch (ArgumentException)
        {
            // A Node can have any text as its address. That says nothing about its machine.
            return true;
        }
    }

    /// <summary>The nodes whose pods get traffic only because of an announcement.</summary>
    public Stored<Node>[] FindAbsent(StoreSnapshot at) =>
    [
        .. at.Scan(Prefix, KeySpace.End(Prefix))
            .Where(pair => pair.Value.Span.IndexOf(Annotation) >= 0)
            .Select(pair => new Stored<Node>((Node)storage.Decode(KindOf<Node>.Definition, pair), pair))
            .Where(node => IsAbsent(node.Value)),
    ];

    /// <summary>Calls each machine once.</summary>
    public async Task CallAsync(Stored<Node>[] nodes, Term term, CancellationToken cancellation)
    {
        bool[] answered = await Task.WhenAll(nodes.Select(node => answers(DroneAddress.Of(node.Value)!, cancellation)));
        Stored<Node>[] silent = [.. nodes.Where((_, index) => !answered[index])];
        _missed = silent.ToDictionary(node => node.Value.Name, node => _missed.GetValueOrDefault(node.Value.Name) + 1);
        foreach (Stored<Node> node in silent.Where(node => _missed[node.Value.Name] >= SilentCalls))
        {
            NodeCondition ready = node.Value.Status.Conditions.Find(NodeConditionType.Ready)! with
            {
                Reason = NodeAbsence.SilentReason,
                Message = "The drone was stopped, and then its machine stopped answering.",
            };
            var observations = new NodeObservations(storage, store.InTerm(term));
            await observations.TryWriteAsync(node, ready, Time.From(time.GetUtcNow()), cancellation);
        }
    }

    private static bool IsAbsent(Node node) =>
        NodeAbsence.HonouredUntil(node) is not null
        && DroneAddress.Of(node) is { IsBehindNat: false }
        && node.Status.Conditions.Find(NodeConditionType.Ready) is { Status: ConditionStatus.Unknown }
        && !node.Spec.Taints.Any(taint => taint is { Key: NodeFailureTolerations.Unreachable, Effect: TaintEffect.NoExecute });
}
