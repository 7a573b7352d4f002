using System.CommandLine;
using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Terminal;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Backup;

/// <summary><c>hive backup restore claim</c>: brings the data of one claim back into a running cluster.</summary>
internal static class ClaimRestore
{
    private static readonly Argument<string> Name = new("claim") { Description = "Name of the PersistentVolumeClaim in the backup" };
    private static readonly Option<string?> As = new("--as") { Description = "Restore it under this name, beside the present claim" };
    private static readonly Option<bool> Replace = new("--replace") { Description = "Delete the present claim with its data first" };
    private static readonly Option<string?> OnNode = new("--node")
    {
        Description = "Where its volume is made (default: a node that suits its pods)",
    };

    public static Command Create()
    {
        Command command = RepositoryOptions.WithRepository(new Command("claim", "Restore a claim of the class local with its data")
        {
            Name, CommandContext.Namespace, RepositoryOptions.Backup, As, Replace, OnNode,
        });
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context => RunAsync(parsed, context, cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CommandContext context, CancellationToken cancellation)
    {
        string space = context.NamespaceOf(parsed), saved = parsed.GetRequiredValue(Name), name = parsed.GetValue(As) ?? saved;
        var objects = new VolumeObjects(context.Client, cancellation);
        if (parsed.GetValue(OnNode) is { } node && !VolumeObjects.IsReady(await objects.GetAsync<Node>("", node)))
        {
            throw new UsageException($"the node {node} is not Ready; choose another one");
        }
        PersistentVolumeClaim? claim = await objects.FindAsync<PersistentVolumeClaim>(space, name);
        PersistentVolume? volume = claim is null ? null : await objects.VolumeOfAsync(claim);
        bool replaces = volume is not null && parsed.GetValue(Replace);
        if (replaces) await CheckUnusedAsync(objects, claim!);
        else if (volume is not null && LocalStorage.LackOfData(claim!) is null
            && !await IsEmptyAsync(NodeFolder.Of(context.Client, volume), cancellation))
        {
            throw new UsageException(
                $"the claim {name} has data; --as NAME restores the backup beside it, and --replace deletes it first. Nothing was changed");
        }
        using Restic restic = await RepositoryOptions.OpenAsync(parsed, context.Client, cancellation);
        ChosenBackup backup = await ChosenBackup.ToRestoreAsync(
            restic, parsed.GetValue(RepositoryOptions.Backup), context.Settings.ReadAuthority(), ConsoleReporter.Instance, cancellation);
        VolumeCopy copy = backup.Manifest.Find(space, saved) ?? throw new UsageException(
            $"this backup has no data of {space}/{saved}; `hive backup list {backup.Id}` shows its volumes, and --backup chooses another");
        if (replaces)
        {
            // The present data goes only if its replacement can be read.
            await backup.CheckAsync(copy, cancellation);
            await DeleteAsync(objects, claim!);
        }
        if (claim is null || replaces)
        {
            PersistentVolumeClaim model = claim ?? new SavedState((await backup.ReadStateAsync(cancellation)).Snapshot(), backup.Codec)
                .Find<PersistentVolumeClaim>(space, saved)!;
            model = RestoredClaims.Unbound(model, backup.Origin);
            ObjectMeta old = model.Metadata;
            claim = await objects.CreateAsync(
                model with { Metadata = new() { Namespace = space, Name = name, Labels = old.Labels, Annotations = old.Annotations } });
        }
        await backup.LoadAsync(context.Client, copy, claim, parsed.GetValue(OnNode), cancellation);
        return 0;
    }

    private static async Task<bool> IsEmptyAsync(NodeFolder folder, CancellationToken cancellation)
    {
        try
        {
            return await folder.DescribeAsync(cancellation) is { Exists: false } or { IsEmpty: true };
        }
        catch (VolumeFailure failure)
        {
            throw new UsageException($"{failure.Message}. If {folder.Node} is lost, --replace makes the claim anew. Nothing was changed");
        }
    }

    private static async Task CheckUnusedAsync(VolumeObjects objects, PersistentVolumeClaim claim)
    {
        if (await objects.UsersAsync(claim) is not [var pod, ..]) return;
        throw new UsageException($"the pod {pod.Name} uses the claim {claim.Name}; scale its workload to 0 first. Nothing was changed");
    }

    private static async Task DeleteAsync(VolumeObjects objects, PersistentVolumeClaim claim)
    {
        await CheckUnusedAsync(objects, claim);
        await objects.DeleteAsync(claim);
        await objects.UntilAsync(
            async () => (await objects.FindAsync<PersistentVolumeClaim>(claim.Namespace, claim.Name))?.Metadata.Uid != claim.Metadata.Uid,
            VolumeObjects.Patience, $"the claim {claim.Name} is still being deleted; delete the pods that name it, and run this again");
        Console.WriteLine($"{claim.Namespace}/{claim.Name}: deleted, with the volume {claim.Spec.VolumeName}");
    }
}
