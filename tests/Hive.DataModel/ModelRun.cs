using System.Text;
using Hive.Objects;
using Hive.Transfer.Copying;

namespace Hive.DataModel;

/// <summary>Does the steps in a world, tells the ledger what each one promises, and lets each running pod write a row in between.</summary>
internal sealed class ModelRun(IWorld world)
{
    private readonly Ledger _ledger = new();
    private readonly User _user = new(world);
    private readonly StringBuilder _story = new();
    private readonly List<Past> _marks = [], _backups = [];
    private readonly List<(HiveObject Deleted, App App, Past Before)> _deletions = [];
    private readonly HashSet<string> _lostFolders = [];
    private Scene _scene = null!;
    private string? _lastGoodBackup;
    private bool _hasOldCluster;
    private int _rows;

    /// <summary>The commands that have succeeded. A world that refused everything would lose nothing.</summary>
    public List<Op> Successes { get; } = [];

    /// <exception cref="BrokenPromiseException">Its message has all steps, with the output of the commands.</exception>
    public async Task RunAsync(IEnumerable<Step> steps)
    {
        try
        {
            _scene = await world.SettleAsync();
            foreach (Step step in steps)
            {
                _story.AppendLine(step.ToString());
                world.Interruption = step.Number >= 700 ? step.Number / 10 % 10 : null;
                Answer? answer = await DoAsync(step);
                if (answer is { IsOk: true }) Successes.Add(step.Op);
                _ledger.Check(_scene);
                WriteRows();
                // An undelete takes only the last deletion of a name.
                _deletions.RemoveAll(one => _scene.Objects.Any(other => Succeeds(other, one.Deleted)));
            }
        }
        catch (Exception failure)
        {
            throw new BrokenPromiseException($"{(failure is BrokenPromiseException ? failure.Message : failure)}, after:\n{_story}");
        }
    }

    /// <summary>0 is the newest, which is chosen most often.</summary>
    private static T Pick<T>(List<T> items, int number) => items[^(1 + (Math.Max(0, (number / 4 % 7) - 3) % items.Count))];

    private static bool Succeeds(HiveObject next, HiveObject former) =>
        (next.Kind, next.Namespace, next.Name) == (former.Kind, former.Namespace, former.Name) && next.Metadata.Uid != former.Metadata.Uid;

    private static bool Says(Answer answer, Promise promise, string words) => answer.Text.Split('\n').Any(line =>
        line.Contains($"{Scene.KeyOf(promise.Claim)}: ", StringComparison.Ordinal) && line.Contains(words, StringComparison.Ordinal));

    private void WriteRows()
    {
        foreach (PersistentVolumeClaim claim in _scene.Claims)
        {
            if (_scene.RowsOf(claim) is not { } rows) continue;
            if (_scene.IsInUse(claim))
            {
                (Place place, string row) = (_scene.PlaceOf(claim)!, $"r{++_rows}");
                world.Write(place, row);
                _scene = _scene with { Folders = _scene.Folders.SetItem(place, rows = rows.Add(row)) };
            }
            if (_scene.IsInUse(claim) || (rows.Count > 0 && LocalStorage.LackOfData(claim) is null)) _ledger.See(claim, rows);
        }
    }

    /// <summary>Returns null if the step is no command, or does not apply.</summary>
    private async Task<Answer?> DoAsync(Step step)
    {
        if (step.Op >= Op.Backup)
        {
            await world.UpgradeAsync();
            return await CommandAsync(step);
        }
        Scene before = _scene;
        await (step.Op <= Op.Mark ? UseAsync(step) : HarmAsync(step));
        _scene = await world.SettleAsync();
        if (step.Op is Op.Scale or Op.DeleteApp or Op.DeleteClaim or Op.DeleteNamespace) ReleaseDeleted(before, _ => true);
        return null;
    }

    private async Task UseAsync(Step step)
    {
        App app = step.App;
        HiveObject? workload = User.WorkloadOf(app, _scene), claim = _scene.Claims.FirstOrDefault(app.Has);
        if (step.Op == Op.Deploy) await _user.DeployAsync(app, _scene);
        if (step.Op == Op.Scale) await _user.ScaleAsync(workload, step.Number);
        if (step.Op == Op.AwaitAgain && claim is not null) await _user.AnnotateAsync(claim, LocalStorage.AwaitingData, "its manifest");
        if (step.Op == Op.DeleteNamespace) await DeleteAsync(_scene.Find<Namespace>("", app.Namespace), app);
        if (step.Op == Op.DeleteApp) await DeleteAsync(workload, app);
        if (step.Op == Op.DeleteClaim)
        {
            // In a quarter of the cases its pods go on, and the claim stays terminating.
            if (step.Number % 4 != 3) await _user.ScaleAsync(workload, 0);
            Scene idle = await world.SettleAsync();
            HiveObject? owner = idle.Find<ConfigMap>(app.Namespace, app.Name);
            await DeleteAsync(owner ?? idle.Claims.FirstOrDefault(app.Has), app);
        }
        if (step.Op != Op.Mark) return;
        await _user.EnsureNamespaceAsync(app, _scene);
        _marks.Add(await PastAsync());
    }

    private async Task<Past> PastAsync() => new(await world.MarkAsync(), [.. _ledger.Promises.Values]);

    private async Task DeleteAsync(HiveObject? value, App app)
    {
        if (value is null) return;
        _deletions.Add((value, app, await PastAsync()));
        await world.DeleteAsync(value);
    }

    private async Task HarmAsync(Step step)
    {
        if (step.Op == Op.Kill) await world.KillAsync(step.Number);
        if (step.Op == Op.Retention)
        {
            _ledger.ExpireDeleted();
            await world.ExpireDeletedVolumesAsync();
        }
        if (step.Op == Op.Upgrade)
        {
            await world.UpgradeAsync();
            // Release 3b485d8f stores its volumes without this mark.
            foreach (HiveObject volume in _scene.Objects.OfType<PersistentVolume>())
            {
                await _user.AnnotateAsync(volume, LocalStorage.UsedAnnotation, null);
            }
        }
        if (_scene.Claims.FirstOrDefault(step.App.Has) is not { } claim || _scene.RowsOf(claim) is not { } rows) return;
        if (step.Op == Op.LoseVolume) await _user.RemoveByForceAsync(_scene.VolumeOf(claim)!);
        else if (step.Op == Op.LoseFolder && step.App.Kind != AppKind.HostPath && !_scene.PodsOf(claim).Any())
        {
            world.Remove(_scene.PlaceOf(claim)!);
            _ledger.Destroy(rows);
            _lostFolders.Add(claim.Spec.VolumeName);
        }
        else return;
        _ledger.Expect(new Promise(claim, rows, MayWait: true));
    }

    private async Task<Answer?> CommandAsync(Step step)
    {
        if (step.Op == Op.Backup) return await BackupAsync();
        if (step.Op == Op.Import) return await ImportAsync();
        if (step.Op == Op.ImportAgain) return _hasOldCluster ? await SettleAsync(world.ImportAgainAsync()) : null;
        if (step.Op == Op.Undelete) return _deletions.Count > 0 ? await UndeleteAsync() : null;
        if (step.Op == Op.Rollback) return _marks.Count > 0 ? await RollbackAsync(step) : null;
        if (step.Op != Op.Move) return _backups.Count > 0 ? await RestoreAsync(step, Pick(_backups, step.Number)) : null;
        if (_scene.Claims.FirstOrDefault(step.App.Has) is not { } claim || _scene.PlaceOf(claim) is not { } place) return null;
        return await SettleAsync(world.MoveAsync(claim, IWorld.Nodes.First(node => node != place.Node)));
    }

    private async Task<Answer> SettleAsync(Task<Answer> command)
    {
        Answer answer = await command;
        _story.AppendLine($"  {(answer.IsOk ? "ok" : "failed")}\n{answer.Text.Trim()}".ReplaceLineEndings("\n  | "));
        _scene = await world.SettleAsync();
        return answer;
    }

    private IEnumerable<Promise> ToCopy(Scene scene) =>
        _ledger.Promises.Values.Concat(scene.HeldClaims.Select(claim => new Promise(claim, scene.RowsOf(claim)!)));

    private async Task<Answer> BackupAsync()
    {
        (Answer answer, string[] ids) = await world.BackupAsync();
        await SettleAsync(Task.FromResult(answer));
        string? id = ids.Except(_backups.Select(backup => backup.Id)).LastOrDefault();
        Ledger.Demand(id is not null, "the backup has stored nothing");
        if (answer.IsOk) _lastGoodBackup = id;
        Ledger.Demand(_lastGoodBackup is null || ids.Contains(_lastGoodBackup), "the last complete backup has expired");
        _backups.RemoveAll(backup => !ids.Contains(backup.Id));
        _backups.Add(
            new Past(id!, [.. ToCopy(_scene).Select(promise => promise with { MayWait = Says(answer, promise, "left out") })]));
        return answer;
    }

    private async Task<Answer> RestoreAsync(Step step, Past backup)
    {
        Scene before = _scene;
        Answer answer = await SettleAsync(step.Op == Op.RestoreNamespace
            ? world.RestoreNamespaceAsync(backup.Id, step.App.Namespace, overwrites: step.Number % 2 == 1)
            : world.RestoreClusterAsync(backup.Id, keepsVolumes: step.Op == Op.RestoreQueens));
        // An earlier copy may stand in for a failed one, if the command says so.
        IEnumerable<Promise> promises = backup.Promises
            .Select(promise => promise.MayWait && Says(answer, promise, "only an earlier copy") ? promise with { Rows = [] } : promise);
        if (step.Op == Op.RestoreNamespace)
        {
            ExpectBack(promises.Where(promise => promise.Claim.Namespace == step.App.Namespace), before, answer);
            return answer;
        }
        bool leavesChoice = answer.Text.Contains("claims that wait for your choice of a copy", StringComparison.Ordinal);
        Ledger.Demand(answer.IsOk || leavesChoice, "the cluster was not restored");
        IEnumerable<Promise> lasting = backup.Promises.Where(promise => promise.Claim.Metadata.DeletionTimestamp is null);
        if (step.Op == Op.RestoreQueens)
        {
            LeaveCluster(null, lasting.Where(IsOnTheseMachines).Select(one => OnNewerDisks(one, before)));
        }
        else
        {
            _lostFolders.UnionWith(before.Folders.Keys.Where(place => place.Node.Length == 0).Select(place => place.Name));
            LeaveCluster(before, promises);
        }
        return answer;
    }

    /// <summary>
    /// With <c>--keep-volumes</c> the user says that the machines are the backup's. No drone can check that for a hostPath.
    /// </summary>
    private bool IsOnTheseMachines(Promise promise) =>
        _scene.VolumeOf(promise.Claim)?.Spec.HostPath is null || !_lostFolders.Contains(promise.Claim.Spec.VolumeName);

    /// <summary>A folder keeps the rows that it has. One that was moved or removed is not where the old state looks for it.</summary>
    private Promise OnNewerDisks(Promise promise, Scene before) =>
        (_scene with { Folders = before.Folders }).RowsOf(promise.Claim) is { } rows
            ? new Promise(promise.Claim, rows)
            : promise with { MayWait = true };

    private async Task<Answer> ImportAsync()
    {
        Scene before = _scene;
        Answer answer = await SettleAsync(world.ImportAsync());
        bool leavesChoice = answer.Text.Contains("claims that wait for your choice of a copy", StringComparison.Ordinal);
        Ledger.Demand(answer.IsOk || leavesChoice, "the cluster was not imported");
        LeaveCluster(before, ToCopy(before));
        (_hasOldCluster, _lastGoodBackup) = (true, null);
        _backups.Clear();
        return answer;
    }

    /// <param name="lost">The scene whose disks are gone.</param>
    private void LeaveCluster(Scene? lost, IEnumerable<Promise> promises)
    {
        if (lost is not null) _ledger.Destroy(lost.Folders.Values.SelectMany(rows => rows));
        _ledger.ExpectOnly(promises);
        _marks.Clear();
        _deletions.Clear();
    }

    private async Task<Answer> UndeleteAsync()
    {
        (HiveObject deleted, App app, Past past) = _deletions[^1];
        _deletions.RemoveAt(_deletions.Count - 1);
        Scene before = _scene;
        Answer answer = await SettleAsync(world.UndeleteAsync(deleted, past.Id));
        ExpectBack(past.Promises.Where(promise => deleted switch
        {
            Namespace => promise.Claim.Namespace == deleted.Name,
            PersistentVolumeClaim => Scene.KeyOf(promise.Claim) == Scene.KeyOf(deleted),
            StatefulSet => app.Has(promise.Claim),
            _ => promise.Claim.Metadata.OwnerReferences.Any(owner => owner.Uid == deleted.Metadata.Uid),
        }).Select(AfterFaults), before, answer);
        return answer;
    }

    private async Task<Answer> RollbackAsync(Step step)
    {
        (Scene before, Past past, var pruning) = (_scene, Pick(_marks, step.Number), (Pruning)(step.Number % 4));
        Answer answer = await SettleAsync(world.RollbackAsync(step.App.Namespace, past.Id, pruning));
        ReleaseDeleted(before, claim =>
            pruning.HasFlag(Pruning.Claims) && answer.Text.Contains($"- persistentvolumeclaim/{claim.Name} ", StringComparison.Ordinal));
        ExpectBack(past.Promises.Where(promise => promise.Claim.Namespace == step.App.Namespace).Select(AfterFaults), before, answer);
        return answer;
    }

    /// <summary>An undo cannot bring back a folder that a fault has destroyed.</summary>
    private Promise AfterFaults(Promise promise) =>
        _lostFolders.Contains(promise.Claim.Spec.VolumeName) ? promise with { MayWait = true } : promise;

    /// <summary>A command that succeeds brings back each missing claim. One that fails must still not bring any back empty.</summary>
    private void ExpectBack(IEnumerable<Promise> promises, Scene before, Answer answer)
    {
        static bool Has(Scene scene, Promise one) => scene.Find<PersistentVolumeClaim>(one.Claim.Namespace, one.Claim.Name) is not null;
        foreach (Promise promise in promises.Where(one => !Has(before, one) && (answer.IsOk || Has(_scene, one))))
        {
            _ledger.Expect(promise with { MayWait = promise.MayWait || !answer.IsOk });
        }
    }

    private void ReleaseDeleted(Scene before, Func<PersistentVolumeClaim, bool> hasConsent)
    {
        IEnumerable<PersistentVolumeClaim> gone =
            before.Claims.ExceptBy(_scene.Claims.Select(claim => claim.Metadata.Uid), claim => claim.Metadata.Uid);
        foreach (PersistentVolumeClaim claim in gone.Where(hasConsent)) _ledger.Release(Scene.KeyOf(claim), before);
    }

    /// <summary>A backup or a point in the history, with what the claims had then.</summary>
    private sealed record Past(string Id, Promise[] Promises);
}
