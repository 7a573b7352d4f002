using Hive.Objects;

namespace Hive.DataModel;

/// <summary>Changes objects through the API, as the owner of an application does.</summary>
internal sealed class User(IWorld world)
{
    private int _hostVolumes;

    public static HiveObject? WorkloadOf(App app, Scene scene) =>
        app.IsSet ? scene.Find<StatefulSet>(app.Namespace, app.Name) : scene.Find<Deployment>(app.Namespace, app.Name);

    public async Task EnsureNamespaceAsync(App app, Scene scene)
    {
        if (scene.Find<Namespace>("", app.Namespace) is not null) return;
        await world.CreateAsync(new Namespace { Metadata = new() { Name = app.Namespace } });
        await world.SettleAsync();
    }

    /// <summary>Creates what the application lacks.</summary>
    public async Task DeployAsync(App app, Scene scene)
    {
        await EnsureNamespaceAsync(app, scene);
        if (!app.IsSet && scene.Find<PersistentVolumeClaim>(app.Namespace, app.Name) is null)
        {
            PersistentVolume? host = app.Kind == AppKind.HostPath ? app.HostVolume($"{world.HostFolder}/host-{++_hostVolumes}") : null;
            if (host is not null) await world.CreateAsync(host);
            await world.CreateAsync(app.Claim(host?.Name ?? ""));
        }
        if (WorkloadOf(app, scene) is null) await world.CreateAsync(app.Workload());
        if (app.Kind == AppKind.Owned && scene.Find<ConfigMap>(app.Namespace, app.Name) is null)
        {
            await world.CreateAsync(new ConfigMap { Metadata = app.Metadata });
        }
        scene = await world.SettleAsync();
        if (scene.Claims.FirstOrDefault(app.Has) is not { } claim) return;
        if (app.Kind == AppKind.Owned) await GiveAsync(claim, scene.Find<ConfigMap>(app.Namespace, app.Name)!, isController: true);
        if (app.Kind == AppKind.PodOwned && scene.PodsOf(claim).FirstOrDefault() is { } pod)
        {
            await GiveAsync(claim, pod, isController: false);
        }
        if (app.Kind == AppKind.Retained && scene.VolumeOf(claim) is { } volume)
        {
            await world.ChangeAsync(volume, now => now with { Spec = now.Spec with { PersistentVolumeReclaimPolicy = "Retain" } });
        }
    }

    public Task ScaleAsync(HiveObject? workload, int replicas) => workload switch
    {
        StatefulSet set => world.ChangeAsync(set, now => now with { Spec = now.Spec with { Replicas = replicas } }),
        Deployment plain => world.ChangeAsync(plain, now => now with { Spec = now.Spec with { Replicas = replicas } }),
        _ => Task.CompletedTask,
    };

    /// <param name="value">Null removes the annotation.</param>
    public Task AnnotateAsync(HiveObject item, string key, string? value) => ChangeMetadataAsync(item,
        metadata =>
            metadata with { Annotations = value is null ? metadata.Annotations.Without(key) : metadata.Annotations.With(key, value) });

    public async Task RemoveByForceAsync(HiveObject item)
    {
        await world.DeleteAsync(item);
        await ChangeMetadataAsync(item, metadata => metadata with { Finalizers = [] });
    }

    private Task GiveAsync(PersistentVolumeClaim claim, HiveObject owner, bool isController)
    {
        var reference = new OwnerReference { ApiVersion = "v1", Kind = owner.Kind, Name = owner.Name, Uid = owner.Metadata.Uid };
        return ChangeMetadataAsync(claim, metadata => metadata with { OwnerReferences = [reference with { Controller = isController }] });
    }

    private Task ChangeMetadataAsync(HiveObject item, Func<ObjectMeta, ObjectMeta> change) =>
        world.ChangeAsync(item, now => now with { Metadata = change(now.Metadata) });
}
