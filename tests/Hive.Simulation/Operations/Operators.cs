using Hive.Features.Operations;
using Hive.Features.Volumes;
using Hive.Objects;
using Hive.Operations;
using Hive.Simulation.Pods;
using Hive.Simulation.World;

namespace Hive.Simulation.Operations;

/// <summary>The users who begin and cancel operations. They do not wait for each other.</summary>
internal sealed class Operators(PodsWorld world, OperationLeaders leaders, Applications applications, SimRandom random)
{
    public int Wishes { get; private set; }

    public async Task RunAsync()
    {
        await applications.CreateAsync();
        while (true)
        {
            await world.Time.After(random.Between(TimeSpan.Zero, world.Plan.Think * 2));
            if (world.IsHealed) return;
            PersistentVolume[] bound = [.. applications.Volumes.Where(volume => volume.Status.Phase == PersistentVolumePhase.Bound)];
            if (bound.Length > 0) world.Own(WishAsync(random.Pick(bound)));
        }
    }

    /// <summary>Does what the errors of operations advise: removes copies that are in the way, and repeats the commands.</summary>
    public async Task FollowAdviceAsync()
    {
        await TidyAsync();
        foreach (PersistentVolume volume in applications.Volumes)
        {
            ClaimMove? unfinished = ClaimMove.FindUnfinished(volume);
            bool listsPods = volume.Metadata.Annotations.ContainsKey(VolumeMove.StoppedPods);
            if (unfinished is null && !listsPods) continue;
            await BeginAsync(MoveOf(volume, unfinished?.Node ?? LocalStorage.NodeOf(volume)!));
        }
    }

    private static ClaimMove MoveOf(PersistentVolume volume, string node) => new(Applications.Space, volume.Spec.ClaimRef!.Name, node);

    private Task WishAsync(PersistentVolume volume)
    {
        Wishes++;
        string node = random.Pick(world.Drones).Name;
        return random.Below(14) switch
        {
            < 5 => BeginAsync(MoveOf(volume, node)),
            5 => BeginAsync(MoveOf(volume, VolumeMove.TargetOf(volume) ?? node), cancels: true),
            6 => CancelAsync(),
            7 => DrainAsync(node),
            8 => MarkByHandAsync(volume, node),
            9 => ReplaceUserAsync(),
            _ => TidyAsync(),
        };
    }

    private Task DrainAsync(string node)
    {
        var drain = new NodeDrain(node, LosesPods: random.OneIn(3), LosesFiles: false, TimeoutSeconds: 90);
        return BeginAsync(drain, creator: random.OneIn(2) ? SimAccounts.Drainer : null);
    }

    private async Task BeginAsync(Workflow workflow, bool cancels = false, OperationCreator? creator = null)
    {
        var request = new OperationRequest(workflow, cancels);
        var begun = await leaders.Desk.BeginAsync(request, creator ?? leaders.Accounts.Present, _ => true, CancellationToken.None);
        world.Note($"user: {(cancels ? "cancels " : "")}{workflow.Describe()} {begun.Error?.Message}");
    }

    private async Task CancelAsync()
    {
        if (leaders.Checker.Running is not [_, ..] running) return;
        OperationEntry entry = random.Pick(running);
        var cancelled = await leaders.Desk.CancelAsync(entry.Id, CancellationToken.None);
        world.Note($"user: cancels operation {entry.Id} {cancelled.Error?.Message}");
    }

    /// <summary>A command of an earlier release marks the volume, may delete the pod of a Deployment, and dies.</summary>
    private async Task MarkByHandAsync(PersistentVolume known, string node)
    {
        PersistentVolume Mark(PersistentVolume volume)
        {
            if (ClaimMove.FindUnfinished(volume) is not null || LocalStorage.NodeOf(volume) == node) return volume;
            return volume with { Metadata = volume.Metadata with { Annotations = volume.Metadata.Annotations.With(VolumeMove.To, node) } };
        }
        string refusal = await world.Api.ChangeAsync<PersistentVolume>("", known.Name, Mark);
        world.Note($"user: marks {known.Spec.ClaimRef!.Name} for {node} {refusal}");
        leaders.Checker.MarkedByHand.Add(known.Spec.ClaimRef.Name);
        bool IsManagedUser(Pod pod) => !PodRestart.IsBare(pod) && PodClaims.Of(pod).Contains(known.Spec.ClaimRef.Name);

        Pod? pod = world.Witness.View.All<Pod>().Select(stored => stored.Value).FirstOrDefault(IsManagedUser);
        if (pod is not null && !random.OneIn(3)) await world.Api.DeleteAsync<Pod>(pod.Namespace, pod.Name);
    }

    private Task ReplaceUserAsync()
    {
        world.Note($"{leaders.Accounts.Present.User.Name} loses its rights");
        leaders.Accounts.ReplaceUser(revokesCredential: random.OneIn(2));
        return Task.CompletedTask;
    }

    private async Task TidyAsync()
    {
        foreach (PersistentVolume volume in applications.Volumes.Where(one => ClaimMove.FindUnfinished(one) is null))
        {
            RemoveStrayCopies(volume);
        }
        foreach (string name in world.Drones.Select(drone => drone.Name))
        {
            await world.Api.ChangeAsync<Node>("", name, node => node with { Spec = node.Spec with { Unschedulable = false } });
        }
        await applications.ReviveAsync(leaders.Checker);
    }

    private void RemoveStrayCopies(PersistentVolume volume)
    {
        string folder = LocalStorage.FolderOf(volume)!;
        foreach (var drone in world.Drones.Where(drone => !VolumeEndpoint.Uses(volume, folder, drone.Name)))
        {
            if (drone.Process is { } process && process.Holders.OfFolder(folder) is null) drone.Disk.Claims.Rows.Remove(folder);
        }
    }
}
