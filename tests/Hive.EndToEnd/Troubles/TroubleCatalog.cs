namespace Hive.EndToEnd.Troubles;

/// <summary>A trouble that a test makes on a real cluster.</summary>
/// <param name="Subject">The object of its diagnosis, as <c>NAMESPACE/KIND/NAME</c>.</param>
/// <param name="Healthy">Manifests that work.</param>
/// <param name="Steps">The words of kubectl commands that make the trouble. A step that begins with a brace is a manifest.</param>
/// <param name="Cause">A pattern for its cause.</param>
internal sealed record Trouble(string Subject, string[] Healthy, string[][] Steps, string Cause)
{
    /// <summary>The object that the undo must name. Null if there must be no undo.</summary>
    public string? Undoes { get; init; }

    /// <summary>A pattern for the printed diagnosis of an administrator.</summary>
    public string Details { get; init; } = "";

    /// <summary>Only an administrator may read the object that the undo names.</summary>
    public bool IsUndoneByAdmin { get; init; }

    public string Namespace => Subject.Split('/')[0];

    public string Name => Subject.Split('/')[2];
}

/// <summary>Troubles that public guides name. Those that would disturb each other have namespaces of their own.</summary>
internal static class TroubleCatalog
{
    public static readonly string[] Namespaces = ["shop", "guarded", "tight", "limited", "strict", "leaving"];

    public const string Web = "image: 'hive.io/sample-web:1', ports: [{name: http, containerPort: 8080}]";

    /// <param name="registry">The address of a registry without images.</param>
    public static Trouble[] All(string registry) =>
        [.. OfContainers(registry), .. OfReferences(), .. OfPlacement(), .. OfAdmission(), .. OfTraffic(), .. Others()];

    public static string App(string name, string container = Web, string pod = "", int replicas = 1) => $$$"""
        {apiVersion: apps/v1, kind: Deployment, metadata: {name: {{{name}}}}, spec: {replicas: {{{replicas}}},
          selector: {matchLabels: {app: {{{name}}}}}, template: {metadata: {labels: {app: {{{name}}}}},
            spec: {terminationGracePeriodSeconds: 1, {{{pod}}} containers: [{name: main, {{{container}}} }] } } } }
        """;

    public static string Service(string name, string? app = null, string target = "8080") =>
        Object("v1", "Service", name, $"spec: {{selector: {{app: {app ?? name}}}, ports: [{{port: 80, targetPort: {target}}}]}}");

    public static string Ingress(string name, string service, int port = 80, string more = "") =>
        Object("networking.k8s.io/v1", "Ingress", name,
        $"spec: {{ {more} rules: [{{host: {name}.test, http: {{paths: [{{path: /, pathType: Prefix, "
        + $"backend: {{service: {{name: {service}, port: {{number: {port}}} }} }} }}] }} }}] }}");

    public static string Object(string version, string kind, string name, string rest = "") =>
        $"{{apiVersion: {version}, kind: {kind}, metadata: {{name: {name}}}, {rest} }}";

    private static string Shell(string script) => $"image: 'hive.io/host:1', command: [/bin/sh, -c, '{script}']";

    private static string Probed(string probe, string path) =>
        Shell("mkdir -p /tmp/w; echo ok > /tmp/w/index.html; exec busybox httpd -f -p 8080 -h /tmp/w")
        + $", {probe}: {{httpGet: {{path: {path}, port: 8080}}, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 5}}";

    private static string[] Patch(string target, string patch) => ["patch", target, "-p", patch];

    /// <summary>A Deployment in shop whose template is changed for the worse.</summary>
    private static Trouble Changed(string name, string healthy, string broken, string cause, string details = "", params string[] needs) =>
        new($"shop/deployment/{name}", [.. needs, healthy], [[broken]], cause) { Undoes = $"deployment/{name}", Details = details };

    private static Trouble ChangedPod(string name, string pod, string cause, string details = "") =>
        Changed(name, App(name), App(name, Web, $"{pod},"), cause, details);

    private static Trouble[] OfContainers(string registry)
    {
        const string Hungry = "busybox dd if=/dev/zero of=/dev/null bs=60M count=1 && touch /tmp/up && exec sleep 1000";
        const string Up = ", readinessProbe: {exec: {command: [test, -e, /tmp/up]}, periodSeconds: 2, timeoutSeconds: 10}";
        string Limited(string limit) => App("hungry", $"{Shell(Hungry)}{Up}, resources: {{limits: {{memory: {limit}}}}}");
        string Init(string script) => App("migrate", Web, $"initContainers: [{{name: schema, {Shell(script)}}}],");
        string Work(string name, string script) => App(name, Shell($"{script}; touch /tmp/up; exec sleep 1000") + Up);
        string configured = App("configured", Shell("test $MODE = fast || exit 2; touch /tmp/up; exec sleep 1000") + Up
            + ", envFrom: [{configMapRef: {name: mode}}]");

        return
        [
            Changed("crash", Work("crash", "true"), Work("crash", "echo no database; exit 3"), "container main exits with code 3",
                @"log: no database\n.*since .*, when hive-admin changed its command"),
            Changed("hungry", Limited("200Mi"), Limited("24Mi"), @"killed \d+ times(, probably)? at its memory limit of 24Mi",
                "from 200Mi to 24Mi"),
            Changed("image", App("image"), App("image", $"image: '{registry}/shop/web:2'"), "image .*/shop/web:2 cannot be pulled",
                "the image that last worked is hive.io/sample-web:1"),
            Changed("unpulled", App("unpulled"), App("unpulled", $"image: '{registry}/shop/web:3', imagePullPolicy: Never"),
                "web:3 cannot be pulled.*Never"),
            Changed("migrate", Init("true"), Init("echo no table; exit 4"), "init container schema exits with code 4", "log: no table"),
            Changed("front", App("front", Probed("readinessProbe", "/"), replicas: 2),
                App("front", Probed("readinessProbe", "/healthz"), replicas: 2),
                "readiness probe GET /healthz answers 404",
                @"^shop/front   rollout stuck for \d+ (s|min); 2 old pods still serve\n.*affects +service/front, ingress/front\n"
                + @"  since +[\w ]*\d\d:\d\d, when hive-admin changed its readinessProbe.httpGet.path from / to /healthz\n"
                + @"  undo +hive rollback -n shop deployment/front --to \d+", Service("front"), Ingress("front", "front")),
            Changed("lively", App("lively", Probed("livenessProbe", "/")), App("lively", Probed("livenessProbe", "/alive")),
                "liveness probe GET /alive answers 404"),
            Changed("slow", App("slow", Probed("startupProbe", "/")), App("slow", Probed("startupProbe", "/started")),
                "startup probe GET /started answers 404"),
            Changed("typo", Work("typo", "true"), App("typo", "image: 'hive.io/host:1', command: [/bin/slepe]" + Up), "slepe|code 127"),
            Changed("ending", Work("ending", "true"), Work("ending", "exit 0"), "exits with code 0, but must keep running"),
            Changed("rooted", App("rooted", Shell("exec sleep 1000")),
                App("rooted", Shell("exec sleep 1000") + ", securityContext: {runAsNonRoot: true}"),
                "cannot start: .*runAsNonRoot"),
            new("shop/deployment/configured", [Object("v1", "ConfigMap", "mode", "data: {MODE: fast}"), configured],
                [Patch("configmap/mode", """{"data":{"MODE":"fats"}}"""), ["rollout", "restart", "deployment/configured"]],
                    "exits with code 2")
            {
                Undoes = "configmap/mode",
                Details = "changed data.MODE of configmap/mode from fast to fats",
            },
        ];
    }

    private static Trouble[] OfReferences()
    {
        string Keyed(string key) =>
            App("keyed", $"{Web}, env: [{{name: URL, valueFrom: {{configMapKeyRef: {{name: urls, key: {key}}}}}}}]");
        string Mounting(string name, string volume) =>
            App(name, $"{Web}, volumeMounts: [{{name: data, mountPath: /tmp/data}}]", $"volumes: [{{name: data, {volume}}}],");

        return
        [
            new("shop/deployment/secretive",
                [Object("v1", "Secret", "token", "stringData: {TOKEN: hunter2}"),
                    App("secretive", $"{Web}, envFrom: [{{secretRef: {{name: token}}}}]")],
                [["delete", "secret/token"], ["rollout", "restart", "deployment/secretive"]], "Secret token does not exist")
            {
                Undoes = "secret/token",
            },
            Changed("keyed", Keyed("api"), Keyed("apj"), "ConfigMap urls has no key apj", "its keys: api",
                Object("v1", "ConfigMap", "urls", "data: {api: x}")),
            Changed("mounting", App("mounting"), Mounting("mounting", "configMap: {name: pages}"), "ConfigMap pages does not exist"),
            Changed("unclaimed", App("unclaimed"), Mounting("unclaimed", "persistentVolumeClaim: {claimName: uploads}"),
                "claim uploads does not exist"),
            Changed("pathless", App("pathless"), Mounting("pathless", "hostPath: {path: /no/such/folder, type: Directory}"),
                "/no/such/folder"),
            new("shop/deployment/search", [],
            [
                [Object("v1", "PersistentVolumeClaim", "index",
                    "spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}")],
                [Mounting("search", "persistentVolumeClaim: {claimName: index}")],
            ], "claim index asks for the class fast, which does not exist") { Details = "there is local" },
            ChangedPod("account", "serviceAccountName: billing", "ServiceAccount billing does not exist"),
        ];
    }

    private static Trouble[] OfPlacement()
    {
        const string First = "nodeSelector: {kubernetes.io/hostname: drone-1},";
        string apart = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "
            + "[{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: apart}}}]}},";
        return
        [
            Changed("large", App("large"), App("large", $"{Web}, resources: {{requests: {{memory: 64Ti}}}}"), "it asks for 64Ti of memory",
                @"the most free is \d+[MG]i, on drone-\d"),
            ChangedPod("picky", "nodeSelector: {disk: ssd}", "labels", "no node that takes pods has the labels disk=ssd"),
            ChangedPod("gated", "schedulingGates: [{name: example.com/later}]", "scheduling gate example.com/later"),
            ChangedPod("foreign", "schedulerName: volcano", "the scheduler volcano has not looked at it"),
            new("shop/deployment/apart", [App("apart", Web, First + apart)], [["scale", "deployment/apart", "--replicas=2"]],
                "no node meets its rules about other pods") { Undoes = "deployment/apart", Details = "replicas from 1 to 2" },
            new("shop/deployment/pinned", [App("pinned", Web, "nodeSelector: {kubernetes.io/hostname: drone-2},")],
                [["cordon", "drone-2"], ["rollout", "restart", "deployment/pinned"]], "cordoned")
            {
                Undoes = "node/drone-2",
                IsUndoneByAdmin = true,
                Details = "are cordoned: drone-2",
            },
        ];
    }

    private static Trouble[] OfAdmission() =>
    [
        new("tight/deployment/growing", [Object("v1", "ResourceQuota", "few", "spec: {hard: {pods: 1}}"), App("growing")],
            [["scale", "deployment/growing", "--replicas=3"]], "exceeded quota: few") { Undoes = "deployment/growing" },
        new("limited/deployment/greedy",
            [Object("v1", "LimitRange", "small", "spec: {limits: [{type: Container, max: {memory: 64Mi}}]}"), App("greedy")],
            [[App("greedy", $"{Web}, resources: {{limits: {{memory: 1Gi}}}}")]], "maximum memory usage per Container is 64Mi")
        {
            Undoes = "deployment/greedy",
        },
        new("strict/deployment/lax", [App("lax")],
            [["label", "namespace/strict", "pod-security.kubernetes.io/enforce=restricted"], ["rollout", "restart", "deployment/lax"]],
            "violates PodSecurity") { Undoes = "namespace/strict" },
        ChangedPod("urgent", "priorityClassName: urgent", "no PriorityClass with name urgent"),
    ];

    private static Trouble[] OfTraffic()
    {
        string Policy(string admitted) => Object("networking.k8s.io/v1", "NetworkPolicy", "db",
            $"spec: {{podSelector: {{matchLabels: {{app: db}}}}, "
            + $"ingress: [{{from: [{{podSelector: {{matchLabels: {{app: {admitted}}}}}}}]}}]}}");
        Trouble OfService(string name, string broken, string cause) =>
            new($"shop/service/{name}", [Service(name, "api")], [[broken]], cause) { Undoes = $"service/{name}" };

        return
        [
            new("shop/service/api", [App("api"), Service("api")], [[Service("api", "apl")]], "app=apl matches no pod; app=api would")
            {
                Undoes = "service/api",
            },
            OfService("numbered", Service("numbered", "api", "9090"), "port 9090 are refused; deployment/api listens on 8080"),
            OfService("named", Service("named", "api", "web"), "targetPort web is not a port of its pods"),
            new("shop/service/parked", [App("parked"), Service("parked")], [["scale", "deployment/parked", "--replicas=0"]],
                "deployment/parked is scaled to 0") { Undoes = "deployment/parked" },
            new("shop/service/orphan", [App("orphan"), Service("orphan")], [["delete", "deployment/orphan"]], "app=orphan matches no pod")
            {
                Undoes = "deployment/orphan",
            },
            new("guarded/service/db",
                [App("db"), Service("db"), Object("v1", "Pod", "client", $"spec: {{containers: [{{name: main, {Web}}}]}}")
                .Replace("name: client}", "name: client, labels: {app: client}}", StringComparison.Ordinal), Policy("client")],
                [[Policy("clients")]], "NetworkPolicy db admits no pod that exists")
            {
                Undoes = "networkpolicy/db",
                Details = "db admits pods with app=clients",
            },
            new("shop/ingress/blog", [Service("blog", "api"), Ingress("blog", "blog")], [["delete", "service/blog"]],
                "Service blog does not exist")
            {
                Undoes = "service/blog",
            },
            new("shop/ingress/wiki", [Service("wiki", "api"), Ingress("wiki", "wiki")], [[Ingress("wiki", "wiki", 8080)]],
                "Service wiki has no port 8080; it has 80") { Undoes = "ingress/wiki" },
            new("shop/ingress/secure", [Ingress("secure", "wiki")],
                [[Ingress("secure", "wiki", more: "tls: [{secretName: certificate}],")]],
                "Secret certificate does not exist") { Undoes = "ingress/secure" },
            new("shop/service/public", [],
                [[Service("public", "api").Replace("spec: {", "spec: {type: LoadBalancer, loadBalancerIP: 192.0.2.7, ",
                    StringComparison.Ordinal)]],
                "loadBalancers"),
        ];
    }

    public static string Job(string name, string script) => Object("batch/v1", "Job", name,
        $"spec: {{backoffLimit: 0, template: {{spec: {{restartPolicy: Never, containers: [{{name: main, {Shell(script)}}}]}}}}}}");

    private static Trouble[] Others() =>
    [
        new("shop/job/import", [], [[Job("import", "echo bad row; exit 5")]], "container main exits with code 5")
        {
            Details = "log: bad row",
        },
        new("shop/horizontalpodautoscaler/scaler", [], [[Object("autoscaling/v2", "HorizontalPodAutoscaler", "scaler",
            "spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: gone}}")]],
                "Deployment gone does not exist"),
        new("shop/backup/nightly", [], [[Object("example.com/v1", "Backup", "nightly",
            "status: {conditions: [{type: Ready, status: 'False', reason: NoBucket, message: the bucket is gone}]}")]],
                "NoBucket: the bucket is gone"),
        new("/namespace/leaving", [], [["create", "-n", "leaving", "configmap", "kept"],
            ["patch", "-n", "leaving", "configmap/kept", "-p", """{"metadata":{"finalizers":["example.com/keep"]}}"""],
            // Without this finalizer, the deletion would take the user's rights away.
            ["patch", "-n", "leaving", "rolebinding/editor", "-p", """{"metadata":{"finalizers":["example.com/rights"]}}"""],
            ["delete", "namespace/leaving", "--wait=false"]], "configmap/kept waits for its finalizer example.com/keep"),
    ];
}
