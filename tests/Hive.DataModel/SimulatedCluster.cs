using System.Collections.Immutable;
using System.Text;
using Hive.Backups;
using Hive.Control.Controllers;
using Hive.Control.Scheduling;
using Hive.Control.Tests;
using Hive.Objects;
using Hive.Store;
using Hive.Transfer.Copying;

namespace Hive.DataModel;

/// <summary>The real store and controllers in one thread, with a small API server and two drones whose disks are a dictionary.</summary>
internal sealed class SimulatedCluster
{
    public static readonly StorageCodec Codec = new(EncryptionKeys.None);

    /// <summary>The controllers of the kinds that the model uses. The others would only make each new cluster slow.</summary>
    private readonly Cluster _cluster = new(null,
        new NamespaceController(), new NamespaceContentsController(), new DeploymentController(), new ReplicaSetController(),
        new StatefulSetController(), new StorageClassController(), new ClaimController(), new ClaimProtectionController(),
        new SchedulerController(Control.ControlLimits.Default), new GarbageCollector(), new PodGcController(), new VolumeController(),
        new DeletedVolumeController());

    private int _uids;

    /// <param name="former">The new cluster begins after that one's last moment, so that it repeats no UID.</param>
    /// <param name="state">A restored state.</param>
    public SimulatedCluster(SimulatedCluster? former = null, IEnumerable<HiveObject>? state = null)
    {
        if (former is not null) _cluster.Advance(former._cluster.Now.Log - _cluster.Now.Log + TimeSpan.FromMinutes(1));
        _uids = former?._uids ?? 0;
        _cluster.Lead();
        foreach (HiveObject value in state ?? []) Store(value);
        new Drones(_cluster).Join([.. IWorld.Nodes.Select(name => Samples.Node(name))]);
    }

    public ImmutableDictionary<Place, ImmutableHashSet<string>> Folders { get; set; } = [];

    public Time Now => Time.From(new DateTimeOffset(_cluster.Now.Wall.Ticks, TimeSpan.Zero));

    public SavedState State => new(_cluster.Store.Snapshot(), Codec);

    public Scene Scene => new(
        [
            .. All<Namespace>(), .. All<StorageClass>(), .. All<PersistentVolume>(), .. All<PersistentVolumeClaim>(), .. All<ConfigMap>(),
            .. All<ServiceAccount>(), .. All<Deployment>(), .. All<ReplicaSet>(), .. All<StatefulSet>(),
            .. All<ControllerRevision>(), .. All<Pod>(),
        ], Folders);

    public static KindDefinition KindOf(string apiVersion, string kind) =>
        KindCatalog.BuiltIn.TryFindKind(apiVersion, kind, out KindDefinition? found) ? found : throw new ArgumentException(kind);

    public static HiveObject Typed(SavedObject item) =>
        KindOf(item.ApiVersion, item.Kind).Read(HiveJson.WriteNode(item.Json), BodyFormat.Json, strict: false).Value!;

    public List<T> All<T>() where T : HiveObject => _cluster.All<T>();

    public HiveObject? Find(string apiVersion, string kind, string space, string name) =>
        Control.ObjectKey.TryParse(Encoding.UTF8.GetBytes(KindOf(apiVersion, kind).StorageKey(space, name)), out Control.ObjectKey key)
            ? _cluster.View.Find(key)?.Object
            : null;

    public T? Current<T>(T value) where T : HiveObject => (T?)Find(value.ApiVersion, value.Kind, value.Namespace, value.Name);

    public void Create(HiveObject value)
    {
        KindDefinition kind = KindOf(value.ApiVersion, value.Kind);
        if (Current(value) is null) Store(ObjectLifecycle.Create(kind, value, $"user-{++_uids}", Now));
    }

    public void Change<T>(T value, Func<T, T> change) where T : HiveObject
    {
        if (Current(value) is { } now) Store(ObjectLifecycle.Update(KindOf(now.ApiVersion, now.Kind), change(now), now, ""));
    }

    public void Annotate(HiveObject item, string key, string? value) => Change(item, now =>
    {
        StringMap notes = now.Metadata.Annotations;
        return now with { Metadata = now.Metadata with { Annotations = value is null ? notes.Without(key) : notes.With(key, value) } };
    });

    public void Delete(HiveObject value)
    {
        if (Current(value) is { } now) Store(Deletion.Request(now, new DeleteOptions(), Now));
    }

    public void ChangeLeader() => _cluster.Lead();

    public void Pass(TimeSpan span) => _cluster.Advance(span);

    public Scene Settle()
    {
        for (int round = 0; round < 100; round++)
        {
            _cluster.Settle();
            Revision before = _cluster.Store.Revision;
            Scene scene = Scene;
            WorkAsDrones(scene);
            if (_cluster.Store.Revision == before) return scene;
        }
        throw new InvalidOperationException("the cluster does not come to rest");
    }

    private static string KeyOf(HiveObject value) => KindOf(value.ApiVersion, value.Kind).StorageKey(value.Namespace, value.Name);

    private void Store(HiveObject value)
    {
        if (Deletion.IsDue(value)) _cluster.DeleteRaw(KeyOf(value));
        else _cluster.PutRaw(KeyOf(value), Encoding.UTF8.GetString(HiveJson.Write(value)));
    }

    private void WorkAsDrones(Scene scene)
    {
        foreach (Pod pod in scene.Objects.OfType<Pod>().Where(pod => pod.Spec.NodeName.Length > 0))
        {
            if (pod.Metadata.DeletionTimestamp is not null) _cluster.DeleteRaw(KeyOf(pod));
            else if (!scene.IsHeld(pod)) Run(pod, scene);
        }
        foreach (DeletedVolume expired in All<ConfigMap>().Select(DeletedVolume.Of).OfType<DeletedVolume>().Where(one => one.IsExpired))
        {
            Folders = Folders.Remove(new Place(expired.Node, expired.Folder));
            Delete(expired.Record);
        }
    }

    private void Run(Pod pod, Scene scene)
    {
        if (scene.PlaceOf(scene.Find<PersistentVolumeClaim>(pod.Namespace, PodClaims.Of(pod).Single())!) is not { } place) return;
        if (!Folders.ContainsKey(place)) Folders = Folders.Add(place, []);
        else if (pod.Status.Phase == PodPhase.Running) return;
        Pod started = Samples.Started(pod, Now, "10.42.0.1");
        ContainerStatus running = new() { Name = "main", State = new() { Running = new() { StartedAt = Now } } };
        Store(started with { Status = started.Status with { ContainerStatuses = [running] } });
    }
}
