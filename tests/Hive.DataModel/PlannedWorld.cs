using System.Collections.Immutable;
using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Objects;
using Hive.Operations;
using Hive.Transfer.Copying;
using Hive.Transfer.Moving;
using Hive.Transfer.Volumes;

namespace Hive.DataModel;

/// <summary>The commands as their pure parts decide them, on a simulated cluster. No call waits.</summary>
internal sealed class PlannedWorld : IWorld
{
    private readonly Dictionary<string, Scene> _history = [];
    private readonly Dictionary<string, ImmutableHashSet<string>> _parts = [];
    private readonly List<(BackupFacts Facts, BackupManifest Manifest, SavedState State, Scene Scene)> _backups = [];
    private SimulatedCluster _cluster = new();
    private SimulatedCluster? _old;
    private int _ids;

    public string HostFolder => "/host";

    public int? Interruption { get; set; }

    public Task CreateAsync(HiveObject value) => Done(() => _cluster.Create(value));

    public Task ChangeAsync<T>(T value, Func<T, T> change) where T : HiveObject => Done(() => _cluster.Change(value, change));

    public Task DeleteAsync(HiveObject value) => Done(() => _cluster.Delete(value));

    public Task<Scene> SettleAsync()
    {
        _cluster.Settle();
        _cluster.Pass(TimeSpan.FromSeconds(2));
        return Task.FromResult(_cluster.Settle());
    }

    public void Write(Place place, string row) => _cluster.Folders = _cluster.Folders.SetItem(place, _cluster.Folders[place].Add(row));

    public void Remove(Place place) => _cluster.Folders = _cluster.Folders.Remove(place);

    public Task<string> MarkAsync()
    {
        _history[$"{++_ids}"] = _cluster.Scene;
        return Task.FromResult($"{_ids}");
    }

    public Task KillAsync(int which) => Done(_cluster.ChangeLeader);

    public Task UpgradeAsync() => Task.CompletedTask;

    public Task ExpireDeletedVolumesAsync() => Done(() => _cluster.Pass(TimeSpan.FromDays(8)));

    public Task<(Answer Answer, string[] Ids)> BackupAsync()
    {
        (SavedState state, Scene scene, DateTime now) = (_cluster.State, _cluster.Scene, _cluster.Now.ToDateTimeOffset().UtcDateTime);
        (List<VolumeCopy> copies, List<ClaimEntry> entries) = ([], []);
        foreach (ClaimFacts facts in ClaimFacts.Of(state))
        {
            (PersistentVolumeClaim claim, ImmutableHashSet<string>? rows) = (facts.Claim, scene.RowsOf(facts.Claim));
            var seen = new FolderFacts(claim.Spec.VolumeName, rows is not null, rows?.IsEmpty ?? true, rows?.Count ?? 0, null);
            BackupChoice choice = BackupChoice.ByObjects(facts) ?? BackupChoice.ByFolder(facts, seen);
            entries.Add(choice.Entry);
            if (choice.KeepsEarlierCopy && _backups.LastOrDefault().Manifest?.Find(claim.Namespace, claim.Name) is { } earlier)
            {
                copies.Add(earlier);
            }
            if (!choice.Copies) continue;
            _parts[$"{++_ids}"] = rows!;
            copies.Add(new(claim.Namespace, claim.Name, scene.PlaceOf(claim)!.Node, $"{_ids}", seen.Bytes, now, "Delete", seen.IsEmpty));
        }
        var account = new ClaimAccount(entries);
        var manifest = new BackupManifest(1, new BackupTime(now, 0), [], null,
            new Dictionary<string, string>(), copies, [.. account.Problems], entries);
        CopyFacts[] sizes = [.. entries.Select(one => new CopyFacts(one.Namespace, one.Claim, one.Bytes, one.IsProblem))];
        _backups.Add((new BackupFacts($"{++_ids}", account.IsComplete, sizes), manifest, state, scene));
        string[] expired = BackupExpiry.Expired([.. _backups.Select(backup => backup.Facts)], count: 2, isDamaged: false);
        _backups.RemoveAll(backup => expired.Contains(backup.Facts.Id));
        var answer = new Answer(account.IsComplete, string.Join('\n', account.Lines()));
        return Task.FromResult((answer, _backups.Select(backup => backup.Facts.Id).ToArray()));
    }

    public Task<Answer> RestoreNamespaceAsync(string id, string space, bool overwrites)
    {
        var (_, manifest, state, scene) = _backups.Single(backup => backup.Facts.Id == id);
        if (scene.Find<Namespace>("", space) is null) return Refused();
        RestoredClaim[] claims = [.. ClaimFacts.Of(state, space).Select(facts => RestoredClaim.Of(facts, manifest, id))];
        SavedObject[] saved = [.. SavedNamespace.ObjectsOf(space, state, claims).Select(json => new SavedObject(json))];
        Answer copied = new SimulatedCopy(_cluster).Run(saved, new() { Overwrites = overwrites }, Interruption);
        return Task.FromResult(copied with { Text = copied.Text + Fill(claims, id) });
    }

    public Task<Answer> RestoreClusterAsync(string id, bool keepsVolumes)
    {
        static HiveObject[] Apply(IEnumerable<HiveObject> state, StateChange[] changes) =>
            [.. state.Select(item => Array.Find(changes, one => ReferenceEquals(one.Before, item)) is { } change ? change.After : item)
                .OfType<HiveObject>()];
        var (_, manifest, state, scene) = _backups.Single(backup => backup.Facts.Id == id);
        HiveObject[] objects = Apply(scene.Objects, keepsVolumes ? [] : [.. RestoredObjects.ForNewMachines(scene.Objects, manifest, id)]);
        objects = Apply(objects, [.. RestoredObjects.ForNewerDisks(objects)]);
        _cluster = new SimulatedCluster(_cluster, objects) { Folders = keepsVolumes ? _cluster.Folders : [] };
        _cluster.Settle();
        RestoredClaim[] claims = keepsVolumes ? [] : [.. ClaimFacts.Of(state).Select(facts => RestoredClaim.Of(facts, manifest, id))];
        return Task.FromResult(new Answer(true, Fill(claims, id)));
    }

    public Task<Answer> UndeleteAsync(HiveObject deleted, string mark)
    {
        bool hasPlace = deleted is Namespace || _cluster.Scene.Find<Namespace>("", deleted.Namespace) is not null;
        if (_cluster.Current(deleted) is not null || !hasPlace) return Refused();
        if (deleted is Namespace) return RollbackAsync(deleted.Name, mark, Pruning.None);
        SavedObject[] then = SimulatedCopy.Saved(_history[mark].Objects), now = SimulatedCopy.Saved(_cluster.Scene.Objects);
        SavedObject root = then.Single(item => item.Uid == deleted.Metadata.Uid);
        return Undo([root, .. Companions.Of([root], then, now)], new() { Named = [root.Key] });
    }

    public Task<Answer> RollbackAsync(string space, string mark, Pruning pruning)
    {
        if (_history[mark].Find<Namespace>("", space) is not { } root) return Refused();
        SavedObject[] saved = SimulatedCopy.Saved(_history[mark].Objects.Where(item => item.Namespace == space).Prepend(root));
        return Undo(saved, new() { Named = [saved[0].Key], WholeNamespaces = [space], Pruning = pruning });
    }

    /// <summary>A move has no plan. This does its writes, so that the other plans meet moved and moving volumes.</summary>
    public Task<Answer> MoveAsync(PersistentVolumeClaim claim, string node)
    {
        Scene scene = _cluster.Scene;
        (PersistentVolume volume, Place source) = (scene.VolumeOf(claim)!, scene.PlaceOf(claim)!);
        bool canMove = LocalStorage.Owns(volume) && claim.Metadata.OwnerReferences.All(owner => owner.Kind != "Pod");
        if (!canMove || scene.RowsOf(claim) is not { } rows || scene.Folders.ContainsKey(source with { Node = node })) return Refused();
        _cluster.Annotate(volume, VolumeMove.To, node);
        foreach (Pod pod in scene.PodsOf(claim)) _cluster.Delete(pod);
        _cluster.Settle();
        if (Interruption is not null) return Refused();
        _cluster.Folders = _cluster.Folders.Add(source with { Node = node }, rows).Remove(source);
        _cluster.Annotate(volume, VolumeMove.Verified, node);
        _cluster.Settle();
        _cluster.Annotate(volume, VolumeMove.From, null);
        return Task.FromResult(new Answer(true, ""));
    }

    public Task<Answer> ImportAsync()
    {
        Scene old = (_old = _cluster).Scene;
        _cluster = new SimulatedCluster(_old) { Folders = old.Folders.RemoveRange(old.Folders.Keys.Where(place => place.Node.Length > 0)) };
        _cluster.Settle();
        _backups.Clear();
        Answer answer = Import(overwrites: false);
        foreach (PersistentVolumeClaim claim in old.Claims.Concat(old.HeldClaims).Where(claim => old.RowsOf(claim) is not null))
        {
            if (old.PlaceOf(claim)!.Node is { Length: > 0 } node) Load(claim, node, old.RowsOf(claim)!);
            else _cluster.Annotate(claim, LocalStorage.AwaitingData, null);
        }
        foreach (StatefulSet set in _old.All<StatefulSet>()) _old.Change(set, now => now with { Spec = now.Spec with { Replicas = 0 } });
        _old.Settle();
        return Task.FromResult(answer);
    }

    public Task<Answer> ImportAgainAsync() => Task.FromResult(Import(overwrites: true));

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static Task<Answer> Refused() => Task.FromResult(new Answer(false, ""));

    private static Task Done(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    private Task<Answer> Undo(SavedObject[] saved, CopyChoices choices) => Task.FromResult(new SimulatedCopy(_cluster)
        .Run([.. saved.Select(CopyForms.BeforeDeletion)], choices with { IsUndo = true, Overwrites = true }, Interruption));

    private Answer Import(bool overwrites)
    {
        var target = new TargetFacts { Nodes = _cluster.All<Node>(), Objects = SimulatedCopy.Saved(_cluster.All<PersistentVolumeClaim>()) };
        ImportPlan plan = ImportRules.Plan(new ClusterContent(SimulatedCopy.Saved(_old!.Scene.Objects), []), target, new ImportChoices());
        return new SimulatedCopy(_cluster).Run(plan.Objects, new() { Overwrites = overwrites }, Interruption);
    }

    private string Fill(RestoredClaim[] claims, string id)
    {
        foreach ((PersistentVolumeClaim claim, _, _, VolumeCopy? copy) in claims)
        {
            string? awaited = _cluster.Current(claim)?.Metadata.Annotations.Get(LocalStorage.AwaitingData);
            if (copy is not null && awaited == RestoredClaim.OriginOf(id)) Load(claim, copy.Node, _parts[copy.Part]);
        }
        return string.Join('\n', claims.Select(claim => claim.Entry));
    }

    private void Load(PersistentVolumeClaim claim, string node, ImmutableHashSet<string> rows)
    {
        _cluster.Annotate(claim, VolumeAnnotations.SelectedNode, node);
        Scene scene = _cluster.Settle();
        if (_cluster.Current(claim) is not { } bound || scene.PlaceOf(bound) is not { } place || scene.RowsOf(bound) is { Count: > 0 })
        {
            return;
        }
        _cluster.Folders = _cluster.Folders.SetItem(place, rows);
        _cluster.Annotate(scene.VolumeOf(bound)!, LocalStorage.UsedAnnotation, "true");
        _cluster.Annotate(claim, LocalStorage.AwaitingData, null);
    }
}
