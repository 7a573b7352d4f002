using System.Collections.Immutable;
using Hive.Admission;
using Hive.Control.Controllers;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Tests;

/// <summary>
/// Rules that hold for every controller, in clusters that are the result of random actions.
/// Fixpoint: after a plan was applied, the controller has nothing more to do. Wake: a change
/// triggers every key that needs work. Purity: the same input gives the same plan.
/// </summary>
public sealed class ControllerLawsTests
{
    private const int Worlds = 2;
    private const int Steps = 40;

    /// <summary>
    /// The number of runs until a plan is empty: one, except for controllers that work in steps.
    /// </summary>
    private static int LooksNeeded(IController controller) => controller switch
    {
        DeploymentController => 6,
        StatefulSetController => 8,
        NamespaceController or DaemonSetController or JobController => 3,
        IngressServiceController => 2,
        _ => 1,
    };

    public static TheoryData<string> Names =>
        [.. Standard().Where(controller => controller is not IBatchController and not EventExpiryController)
            .Select(controller => controller.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Plan_leaves_nothing_to_do_for_the_same_key_at_the_same_time(string name)
    {
        for (int seed = 0; seed < Worlds; seed++)
        {
            var controller = Standard().Single(one => one.Name == name);
            var cluster = Cluster.Leading();
            var actions = new WorldActions(cluster, seed).Prepared();
            for (int step = 0; step < Steps; step++)
            {
                // The rest of the control plane runs now and then, so that the state of the cluster is realistic.
                actions.Step();
                if (step % 7 == 0) cluster.Settle();
                foreach (var key in Universe(controller, cluster))
                {
                    Settle(controller, cluster, key, LooksNeeded(controller), $"seed {seed}, step {step}");
                }
            }
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Change_triggers_every_key_that_needs_work_after_it(string name)
    {
        for (int seed = 100; seed < 100 + Worlds; seed++)
        {
            var controller = Standard().Single(one => one.Name == name);
            var cluster = Cluster.Leading();
            var changes = new List<Change>();
            var recorder = new Recorder(changes);
            var watching = new Cluster(null, recorder);
            cluster.Store.Changed += revision => watching.Node.Model.Apply(revision).ForEach(changes.Add);
            var actions = new WorldActions(cluster, seed).Prepared();
            var pending = new SortedSet<ObjectKey>();
            for (int step = 0; step < Steps; step++)
            {
                changes.Clear();
                string what = actions.Step();
                if (what == "time passes") pending.UnionWith(Universe(controller, cluster));
                if (step % 7 == 0) cluster.Settle();
                pending.UnionWith(Woken(controller, cluster, changes));
                foreach (var key in Universe(controller, cluster).Where(key => !pending.Contains(key)))
                {
                    var missed = controller.Reconcile(cluster.View, key, cluster.Now);
                    Assert.True(missed.IsEmpty,
                        $"{what} (seed {seed}, step {step}): {key} was not woken, and wants {Describe(cluster, missed)}");
                }
                pending = Quiet(controller, cluster, pending, changes);
            }
        }
    }

    [Fact]
    public void Controller_declares_every_resource_that_it_reads()
    {
        var read = Standard().Where(controller => controller is not IBatchController)
            .ToDictionary(controller => controller, _ => new SortedSet<string>(StringComparer.Ordinal));
        for (int seed = 300; seed < 300 + Worlds; seed++)
        {
            var cluster = Cluster.Leading();
            var actions = new WorldActions(cluster, seed).Prepared();
            PutRareKinds(cluster);
            for (int step = 0; step < Steps; step++)
            {
                actions.Step();
                foreach (var (controller, resources) in read)
                {
                    var view = new RecordingView(cluster.View);
                    foreach (var key in Universe(controller, cluster)) controller.Reconcile(view, key, cluster.Now);
                    resources.UnionWith(view.Read);
                }
                if (step % 5 == 0) cluster.Settle();
            }
        }
        // Every plan reads the events that it repeats, and whether webhooks must review it or policies change it.
        string[] common =
        [
            Resources.Events, Resources.Of<MutatingWebhookConfiguration>(), Resources.Of<ValidatingWebhookConfiguration>(),
            Resources.Of<MutatingAdmissionPolicyBinding>(),
        ];
        var missing = read.SelectMany(entry => entry.Value.Except(common)
            .Where(resource => !entry.Key.Watches.Any(watch => watch.Includes(resource)))
            .Select(resource => $"{entry.Key.Name} reads {resource}, and does not declare it"));
        var idle = read.Where(entry => entry.Value.Count == 0).Select(entry => $"{entry.Key.Name} was never reconciled");
        string wrong = string.Join("\n", missing.Concat(idle));
        Assert.True(wrong.Length == 0, wrong);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Same_state_key_and_time_give_the_same_plan(string name)
    {
        var controller = Standard().Single(one => one.Name == name);
        var twin = Standard().Single(one => one.Name == name);
        var cluster = Cluster.Leading();
        var actions = new WorldActions(cluster, 7).Prepared();
        for (int step = 0; step < Steps; step++)
        {
            actions.Step();
            foreach (var key in Universe(controller, cluster))
                Assert.Equal(Bytes(controller.Reconcile(cluster.View, key, cluster.Now)),
                    Bytes(twin.Reconcile(cluster.View, key, cluster.Now)));
            if (step % 5 == 0) cluster.Settle();
        }
    }

    [Fact]
    public void Controllers_create_what_the_API_server_would_have_stored()
    {
        var created = new SortedSet<string>(StringComparer.Ordinal);
        var cluster = Cluster.Leading();
        var actions = new WorldActions(cluster, 11).Prepared();
        for (int step = 0; step < 3 * Steps; step++)
        {
            actions.Step();
            foreach (var controller in Standard().Where(controller => controller is not IBatchController))
            {
                foreach (var write in Universe(controller, cluster)
                    .SelectMany(key => controller.Reconcile(cluster.View, key, cluster.Now).Writes))
                {
                    // The labels of a Job depend on its UID, so a second admission would add more of them.
                    if ((write as Write.Create)?.Value is not { } value || value is Job) continue;
                    created.Add(value.Kind);
                    var metadata = value.Metadata;
                    var call = new AdmissionCall(KindCatalog.BuiltIn.Of(value), null, value, "", new Writer("user", []),
                        new ViewReader(cluster.View, []), metadata.Uid, metadata.CreationTimestamp!.Value);
                    Assert.Null(cluster.View.Admission.Admit(call));
                    Assert.Equal(Text(call.New), Text(value));
                }
            }
            if (step % 3 == 0) cluster.Settle();
        }
        Assert.Superset(new HashSet<string> { "EndpointSlice", "Endpoints", "Pod", "ReplicaSet" }, new HashSet<string>(created));
    }

    [Fact]
    public void Controllers_change_objects_only_in_ways_that_the_API_server_would_allow()
    {
        var changed = new SortedSet<string>(StringComparer.Ordinal);
        var cluster = Cluster.Leading();
        var actions = new WorldActions(cluster, 12).Prepared();
        for (int step = 0; step < 3 * Steps; step++)
        {
            actions.Step();
            foreach (var controller in Standard().Where(controller => controller is not IBatchController))
            {
                foreach (var write in Universe(controller, cluster)
                    .SelectMany(key => controller.Reconcile(cluster.View, key, cluster.Now).Writes).OfType<Write.Replace>())
                {
                    var old = cluster.View.Find(write.Key)!.Object!;
                    var kind = KindCatalog.BuiltIn.Of(old);
                    changed.Add(kind.Kind);
                    string part = kind.IsStatusChange(write.Value, old) ? "status" : "";
                    // The world has objects that were never valid.
                    var before = ObjectLifecycle.Validate(kind, old, old, part).Select(cause => (cause.Field, cause.Message)).ToHashSet();
                    var causes = ObjectLifecycle.Validate(kind, write.Value, old, part)
                        .Where(cause => !before.Contains((cause.Field, cause.Message))).ToArray();
                    Assert.True(causes.Length == 0,
                        $"{controller.Name} changes {write.Key}: {string.Join("; ", causes.Select(cause => $"{cause.Field}: {cause.Message}"))}");
                }
            }
            if (step % 3 == 0) cluster.Settle();
        }
        Assert.Superset(new HashSet<string> { "Deployment", "Pod", "ReplicaSet" }, new HashSet<string>(changed));
    }

    [Fact]
    public void Refused_write_is_left_out_reported_and_tried_again()
    {
        const string Why = "the webhook says no";
        var tried = new SortedSet<string>(StringComparer.Ordinal);
        var cluster = Cluster.Leading();
        var actions = new WorldActions(cluster, 13).Prepared();
        PutRareKinds(cluster);
        for (int step = 0; step < 2 * Steps; step++)
        {
            actions.Step();
            foreach (var controller in Standard().Where(controller => controller is not IBatchController))
            {
                foreach (var key in Universe(controller, cluster))
                {
                    var plan = controller.Reconcile(cluster.View, key, cluster.Now);
                    if (plan.IsEmpty) continue;
                    foreach (var write in Judged(plan).DistinctBy(write => (write.Key.Resource, write.Attempt.Failure)))
                    {
                        Refuse(controller, key, write);
                    }
                    Commit(controller, cluster, key, plan);
                }
            }
            if (step % 3 == 0) cluster.Settle();
        }
        Assert.True(tried.Count >= 25, string.Join(", ", tried));

        IEnumerable<ReviewedWrite> Judged(Plan plan) => plan.Writes.Where(write => !plan.IsFact && write is not (Write.Put or Write.Note))
            .Select(write => new ReviewedWrite(
                write, cluster.View.Find(write.Key)?.Object, (write as Write.Create)?.Value ?? (write as Write.Replace)?.Value));

        void Refuse(IController controller, ObjectKey key, ReviewedWrite write)
        {
            tried.Add(controller.Name);
            var refusals = ImmutableDictionary<Attempt, string>.Empty.Add(write.Attempt, Why);
            var view = new View(cluster.Node.Model, cluster.Term) { Refusals = refusals, Tenure = cluster.View.Tenure };
            var plan = controller.Reconcile(view, key, cluster.Now);
            string what = $"{controller.Name}, {write.Attempt}: {Describe(cluster, plan)}";
            Event[] events = [.. plan.Writes.OfType<Write.Put>().Select(put => (Event)put.Value)];
            bool isReported = plan.Unreported is not null || events.Any(told => told.Message.Contains(Why, StringComparison.Ordinal))
                || Judged(plan).Any(other => Text(other.New).Contains(Why, StringComparison.Ordinal));
            bool isLeaving = cluster.View.Find<Namespace>("", key.Namespace)?.IsTerminating == true;
            Assert.True(isReported || isLeaving, "not reported: " + what);
            Assert.True(plan.LookAgainAt <= cluster.Now.Log + PlanBuilder.RefusedAgainAfter, "not tried again: " + what);
            Assert.False(Judged(plan).Any(other => other.Attempt == write.Attempt), "still written: " + what);
            // Another pod may get the generated name.
            if (plan.Writes.Any(other => other.Key == write.Key)) return;
            Assert.DoesNotContain(events, told => told.Type == EventWriting.Normal && told.Message.Split(' ').Contains(write.Key.Name));
        }
    }

    [Fact]
    public void After_the_control_plane_is_idle_no_controller_has_work_left()
    {
        for (int seed = 200; seed < 205; seed++)
        {
            var cluster = Cluster.Leading();
            var actions = new WorldActions(cluster, seed).Prepared();
            for (int step = 0; step < 40; step++)
            {
                string what = actions.Step();
                cluster.Settle();
                foreach (var controller in Standard().Where(controller => controller is not IBatchController and not EventExpiryController))
                {
                    foreach (var key in Universe(controller, cluster))
                    {
                        var plan = controller.Reconcile(cluster.View, key, cluster.Now);
                        Assert.True(plan.IsEmpty,
                            $"{what} (seed {seed}, step {step}): {controller.Name} still wants {Describe(cluster, plan)} for {key}");
                    }
                }
            }
        }
    }

    /// <summary>
    /// One object of each kind that a controller reconciles, but the random actions may not create.
    /// </summary>
    private static void PutRareKinds(Cluster cluster)
    {
        var metadata = new ObjectMeta { Name = "rare", Namespace = "default" };
        cluster.Put(new Ingress { Metadata = metadata });
        cluster.Put(new PersistentVolume { Metadata = new ObjectMeta { Name = "rare" } });
        var local = new PersistentVolumeSpec
        {
            Csi = new() { Driver = LocalStorage.Provisioner, VolumeHandle = "rare" },
            NodeAffinity = LocalStorage.AffinityTo("n0"),
        };
        cluster.Put(DeletedVolume.RecordFor(new PersistentVolume { Metadata = new() { Uid = "rare" }, Spec = local }, default)!);
        cluster.Put(new PersistentVolumeClaim { Metadata = metadata });
        cluster.Put(new PushedImage { Metadata = new ObjectMeta { Name = "rare" } });
        cluster.Put(new PodGroup { Metadata = metadata });
        cluster.Put(new VolumeAttributesClass { Metadata = new ObjectMeta { Name = "rare" } });
        cluster.Put(new CertificateSigningRequest { Metadata = new ObjectMeta { Name = "rare" } });
        var version = new CustomResourceDefinitionVersion { Name = "v1", Served = true, Storage = true };
        cluster.Put(new CustomResourceDefinition
        {
            Metadata = new ObjectMeta { Name = "rares.example.com" },
            Spec = new CustomResourceDefinitionSpec { Group = "example.com", Versions = [version] },
        });
        cluster.Put(new Secret { Metadata = new ObjectMeta { Name = "bootstrap-token-rare", Namespace = "kube-system" } });
        cluster.Put(new Endpoints { Metadata = metadata });
        cluster.Put(Samples.DaemonSet("rare"));
        var replicas = new ReplicationControllerSpec { Replicas = 1, Selector = Samples.Web, Template = Samples.Template() };
        cluster.Put(new ReplicationController { Metadata = metadata, Spec = replicas });
        var target = new CrossVersionObjectReference { ApiVersion = "apps/v1", Kind = "Deployment", Name = "d0" };
        cluster.Put(new HorizontalPodAutoscaler
        {
            Metadata = metadata,
            Spec = new HorizontalPodAutoscalerSpec { MaxReplicas = 3, ScaleTargetRef = target },
        });
        var size = new VolumeResourceRequirements
        {
            Requests = OrdinalMap.FromPairs([KeyValuePair.Create("storage", Quantity.Parse("1Gi"))]),
        };
        var claim = new PersistentVolumeClaimTemplate
        {
            Spec = new PersistentVolumeClaimSpec { AccessModes = ["ReadWriteOnce"], Resources = size },
        };
        var volume = new Volume { Name = "data", Ephemeral = new EphemeralVolumeSource { VolumeClaimTemplate = claim } };
        cluster.Put(Samples.Pod("rare", Samples.Spec() with { Volumes = [volume] }));
    }

    private static ImmutableArray<IController> Standard() => StandardControllers.Create(ControlLimits.Default).Controllers;

    /// <summary>All keys that the controller checks when a leadership scope starts.</summary>
    private static SortedSet<ObjectKey> Universe(IController controller, Cluster cluster)
    {
        var keys = new KeyList();
        controller.Begin(cluster.View, keys);
        Wake(controller, cluster, cluster.Node.Model.Everything()
            .Select(stored => new Change(stored.Key, null, stored, cluster.Node.Model.At)), keys);
        return keys.Keys;
    }

    private static SortedSet<ObjectKey> Woken(IController controller, Cluster cluster, List<Change> changes)
    {
        var keys = new KeyList();
        Wake(controller, cluster, changes, keys);
        return keys.Keys;
    }

    private static void Wake(IController controller, Cluster cluster, IEnumerable<Change> changes, KeyList keys)
    {
        var watches = new WatchTable(controller);
        foreach (var change in changes)
        {
            foreach (var watcher in watches.Of(change.Key.Resource)) watcher.Wake(change, cluster.View, keys);
        }
    }

    private static void Settle(IController controller, Cluster cluster, ObjectKey key, int looks, string where)
    {
        for (int look = 0; ; look++)
        {
            var plan = controller.Reconcile(cluster.View, key, cluster.Now);
            if (plan.IsEmpty) return;
            Assert.True(look < looks, $"{where}: {controller.Name} is not done with {key} after {look} looks: {Describe(cluster, plan)}");
            Commit(controller, cluster, key, plan);
        }
    }

    /// <summary>
    /// Runs all triggered keys until there is no work left. Returns the keys that still need work,
    /// which should be none.
    /// </summary>
    private static SortedSet<ObjectKey> Quiet(IController controller, Cluster cluster, SortedSet<ObjectKey> pending, List<Change> changes)
    {
        for (int round = 0; pending.Count > 0; round++)
        {
            Assert.True(round < 20, $"{controller.Name} wakes itself for ever");
            changes.Clear();
            foreach (var key in pending)
            {
                var plan = controller.Reconcile(cluster.View, key, cluster.Now);
                if (!plan.IsEmpty) Commit(controller, cluster, key, plan);
            }
            pending = Woken(controller, cluster, changes);
        }
        return [];
    }

    private static void Commit(IController controller, Cluster cluster, ObjectKey key, Plan plan)
    {
        var batch = new BatchBuilder(cluster.Limits, new Hive.Objects.StorageCodec(Hive.Objects.EncryptionKeys.None));
        Assert.True(batch.TryAdd(new WorkItem(controller.Priority, 0, key), plan));
        var applied = cluster.Apply(batch.Build(new DecisionHeader(cluster.Term, 1, cluster.Node.Model.At, cluster.Now, 1)));
        cluster.Feed();
        var outcome = Assert.Single(((ControlBatchResult)applied.Result!).Outcomes);
        Assert.True(outcome == DecisionOutcome.Committed, $"{outcome}: {Describe(cluster, plan)}");
    }

    private static string Describe(Cluster cluster, Plan plan) =>
        string.Join("\n", plan.Writes.Select(write => write is Write.Replace replace
            ? $"{write.Key}\n  was {Text(cluster.View.Find(write.Key)?.Object)}\n  is  {Text(replace.Value)}"
            : $"{write.GetType().Name} {write.Key}"));

    private static string Text(Hive.Objects.HiveObject? value) =>
        value is null ? "absent" : System.Text.Encoding.UTF8.GetString(ObjectCodec.Encode(value));

    private static string Bytes(Plan plan) => string.Join("\n", plan.Writes.Select(write => write switch
    {
        Write.Create create => $"create {write.Key} {Convert.ToHexString(ObjectCodec.Encode(create.Value))}",
        Write.Replace replace => $"replace {write.Key} {replace.Expected} {Convert.ToHexString(ObjectCodec.Encode(replace.Value))}",
        Write.Put put => $"put {write.Key} {Convert.ToHexString(ObjectCodec.Encode(put.Value))}",
        _ => write.ToString(),
    })) + string.Join(",", plan.Pins) + plan.LookAgainAt;

    private sealed class KeyList : IWakeList
    {
        public SortedSet<ObjectKey> Keys { get; } = [];
        public void Add(ObjectKey key) => Keys.Add(key);
    }

    /// <summary>Replaces a controller if a test needs only the model.</summary>
    private sealed class Recorder(List<Change> changes) : IController
    {
        public string Name => $"recorder of {changes.Count}";
        public Priority Priority => Priority.Housekeeping;
        public IReadOnlyList<Watch> Watches => [];

        public Plan Reconcile(IView view, ObjectKey key, Stamp now) => Plan.Nothing;
    }
}
