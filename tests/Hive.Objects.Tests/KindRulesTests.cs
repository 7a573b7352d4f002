using System.Text;
using System.Text.Json.Nodes;
using Xunit;

namespace Hive.Objects.Tests;

/// <summary>
/// The validation rules of kinds with the texts of Kubernetes, with one invalid object for each.
/// </summary>
public sealed class KindRulesTests
{
    private const string Template =
        "\"template\":{\"metadata\":{\"labels\":{\"a\":\"b\"}},\"spec\":{\"containers\":[{\"name\":\"c\",\"image\":\"x\"}]}}";
    private const string Once = "\"template\":{\"spec\":{\"restartPolicy\":\"Never\",\"containers\":[{\"name\":\"c\",\"image\":\"x\"}]}}";

    [Theory]
    [InlineData("apps/v1", "StatefulSet", """{"spec":{"selector":{},TEMPLATE}}""", "spec.selector",
        "Invalid value: {}: empty selector is invalid for statefulset")]
    [InlineData("apps/v1", "DaemonSet", """{"spec":{"selector":{"matchLabels":{"a":"c"}},TEMPLATE}}""", "spec.template.metadata.labels",
        "Invalid value: map[string]string{\"a\":\"b\"}: `selector` does not match template `labels`")]
    [InlineData("apps/v1", "DaemonSet",
        """{"spec":{"selector":{"matchLabels":{"a":"b"}},"updateStrategy":{"rollingUpdate":{"maxUnavailable":0}},TEMPLATE}}""",
        "spec.updateStrategy.rollingUpdate.maxUnavailable", "Required value: cannot be 0 when maxSurge is 0")]
    [InlineData("batch/v1", "Job", """{"spec":{"template":{"spec":{"containers":[{"name":"c","image":"x"}]}}}}""",
        "spec.template.spec.restartPolicy", "Required value: valid values: \"OnFailure\", \"Never\"")]
    [InlineData("batch/v1", "Job", """{"spec":{"parallelism":2,"completionMode":"Indexed",ONCE}}""", "spec.completions",
        "Required value: when completion mode is Indexed")]
    [InlineData("batch/v1", "CronJob", """{"spec":{"schedule":"* * *","jobTemplate":{"spec":{ONCE}}}}""", "spec.schedule",
        "Invalid value: \"* * *\": expected exactly 5 fields, found 3: [* * *]")]
    [InlineData("batch/v1", "CronJob", """{"spec":{"schedule":"* * * * *","timeZone":"Mars/Base","jobTemplate":{"spec":{ONCE}}}}""",
        "spec.timeZone", "Invalid value: \"Mars/Base\": unknown time zone Mars/Base")]
    [InlineData("v1", "PersistentVolumeClaim", """{"spec":{"resources":{"requests":{"storage":"1Gi"}}}}""", "spec.accessModes",
        "Required value: at least 1 access mode is required")]
    [InlineData("v1", "PersistentVolume", """{"spec":{"accessModes":["ReadWriteOnce"],"capacity":{"storage":"1Gi"}}}""", "spec",
        "Required value: must specify a volume type")]
    [InlineData("v1", "LimitRange", """{"spec":{"limits":[{"type":"Pod","min":{"cpu":"2"},"max":{"cpu":"1"}}]}}""",
        "spec.limits[0].min[cpu]", "Invalid value: \"2\": min value 2 is greater than max value 1")]
    [InlineData("networking.k8s.io/v1", "Ingress",
        """{"spec":{"rules":[{"http":{"paths":[{"path":"/","backend":{"service":{"name":"s","port":{"number":80}}}}]}}]}}""",
        "spec.rules[0].http.paths[0].pathType", "Required value")]
    [InlineData("networking.k8s.io/v1", "NetworkPolicy",
        """{"spec":{"podSelector":{},"ingress":[{"from":[{"ipBlock":{"cidr":"10.0.0.0/8","except":["11.0.0.0/16"]}}]}]}}""",
        "spec.ingress[0].from[0].ipBlock.except[0]", "Invalid value: \"11.0.0.0/16\": must be a strict subset of `cidr`")]
    [InlineData("autoscaling/v2", "HorizontalPodAutoscaler",
        """{"spec":{"minReplicas":3,"maxReplicas":2,"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"web"}}}""",
        "spec.maxReplicas", "Invalid value: 2: must be greater than or equal to `minReplicas`")]
    [InlineData("policy/v1", "PodDisruptionBudget", """{"spec":{"minAvailable":"101%","selector":{}}}""", "spec.minAvailable",
        "Invalid value: \"101%\": must not be greater than 100%")]
    [InlineData("rbac.authorization.k8s.io/v1", "Role", """{"rules":[{"verbs":["get"],"nonResourceURLs":["/x"]}]}""",
        "rules[0].nonResourceURLs", "Invalid value: []string{\"/x\"}: namespaced rules cannot apply to non-resource URLs")]
    [InlineData("rbac.authorization.k8s.io/v1", "ClusterRoleBinding",
        """{"roleRef":{"kind":"Role","name":"r"},"subjects":[{"kind":"User","name":"u"}]}""", "roleRef.kind",
        "Unsupported value: \"Role\": supported values: \"ClusterRole\"")]
    [InlineData("scheduling.k8s.io/v1", "PriorityClass", """{"value":1000000001}""", "value",
        "Forbidden: maximum allowed value of a user defined priority is 1000000000")]
    [InlineData("storage.k8s.io/v1", "StorageClass", """{"provisioner":"p","reclaimPolicy":"Recycle"}""", "reclaimPolicy",
        "Unsupported value: \"Recycle\": supported values: \"Delete\", \"Retain\"")]
    [InlineData("apps/v1", "StatefulSet", """{"spec":{"serviceName":"Bad!","selector":{"matchLabels":{"a":"b"}},TEMPLATE}}""",
        "spec.serviceName",
        "Invalid value: \"Bad!\": a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')")]
    [InlineData("v1", "Secret", """{"type":"kubernetes.io/service-account-token"}""",
        "metadata.annotations[kubernetes.io/service-account.name]", "Required value")]
    [InlineData("flowcontrol.apiserver.k8s.io/v1", "PriorityLevelConfiguration",
        """{"spec":{"type":"Limited","limited":{"limitResponse":{"type":"Queue"}}}}""", "spec.limited.limitResponse.queuing",
        "Required value: must not be empty when type is Queue")]
    [InlineData("storage.k8s.io/v1", "VolumeAttachment", """{"spec":{"attacher":"a.b","nodeName":"n","source":{}}}""", "spec.source",
        "Required value: must specify exactly one of inlineVolumeSpec and persistentVolumeName")]
    [InlineData("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration",
        """{"webhooks":[{"name":"a.b.c","sideEffects":"None","admissionReviewVersions":["v1"],"clientConfig":{"service":{"namespace":"n","name":"s","port":70000}}}]}""", "webhooks[0].clientConfig.service.port", "Invalid value: 70000: port is not valid: must be between 1 and 65535, inclusive")]
    [InlineData("networking.k8s.io/v1", "IngressClass", """{"spec":{"controller":"nginx"}}""", "spec.controller",
        "Invalid value: \"nginx\": must be a domain-prefixed path (such as \"acme.io/foo\")")]
    public void Invalid_object_is_rejected_for_one_reason(string apiVersion, string kind, string json, string field, string message)
    {
        var causes = Definition(apiVersion, kind).ValidateCreate(Created(apiVersion, kind, json));
        Assert.Equal((field, message), causes.Select(cause => (cause.Field, cause.Message)).First());
        Assert.Single(causes);
    }

    /// <summary>Each row is a field of a pod with a value that Kubernetes 1.33 refuses.</summary>
    [Theory]
    [InlineData("""{"securityContext":{"runAsUser":-1}}""", "securityContext.runAsUser")]
    [InlineData("""{"securityContext":{"supplementalGroups":[-1]}}""", "securityContext.supplementalGroups[0]")]
    [InlineData("""{"securityContext":{"sysctls":[{"name":"Bad!","value":"1"}]}}""", "securityContext.sysctls[0].name")]
    [InlineData("""{"hostNetwork":true,"securityContext":{"sysctls":[{"name":"net.core.somaxconn","value":"1"}]}}""",
        "securityContext.sysctls[0].name")]
    [InlineData("""{"tolerations":[{"key":"a","value":"Bad!"}]}""", "tolerations[0].operator")]
    [InlineData("""{"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[]}}}}""",
        "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms")]
    [InlineData("""{"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"a","operator":"In"}]}]}}}}""", "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchExpressions[0].values")]
    [InlineData("""{"affinity":{"nodeAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"weight":101,"preference":{}}]}}}""",
        "affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution[0].weight")]
    [InlineData("""{"affinity":{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[{"topologyKey":"a b"}]}}}""",
        "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].topologyKey")]
    [InlineData("""{"affinity":{"podAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[{"topologyKey":"a","labelSelector":{"matchLabels":{"a":"b c"}}}]}}}""", "affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].labelSelector.matchLabels")]
    [InlineData("""{"dnsConfig":{"nameservers":["dns"]}}""", "dnsConfig.nameservers[0]")]
    [InlineData("""{"hostAliases":[{"ip":"1.2.3.4","hostnames":["Bad!"]}]}""", "hostAliases[0].hostnames[0]")]
    [InlineData("""{"volumes":[{"name":"v","secret":{}}]}""", "volumes[0].secret.secretName")]
    [InlineData("""{"volumes":[{"name":"v","configMap":{"name":"c","defaultMode":1000}}]}""", "volumes[0].configMap.defaultMode")]
    [InlineData("""{"volumes":[{"name":"v","downwardAPI":{"items":[{"path":"a","fieldRef":{"fieldPath":"spec.nodeName"}}]}}]}""",
        "volumes[0].downwardAPI.fieldRef.fieldPath")]
    [InlineData("""{"volumes":[{"name":"v","ephemeral":{"volumeClaimTemplate":{"spec":{"resources":{"requests":{"storage":"1Gi"}}}}}}]}""",
        "volumes[0].ephemeral.volumeClaimTemplate.spec.accessModes")]
    [InlineData("""{"containers":[{"name":"c","image":"x","env":[{"name":"A","valueFrom":{"fieldRef":{"fieldPath":"status.phase"}}}]}]}""",
        "containers[0].env[0].valueFrom.fieldRef.fieldPath")]
    [InlineData("""{"containers":[{"name":"c","image":"x","env":[{"name":"A","valueFrom":{"resourceFieldRef":{"resource":"cpu"}}}]}]}""",
        "containers[0].env[0].valueFrom.resourceFieldRef.resource")]
    [InlineData("""{"containers":[{"name":"c","image":"x","envFrom":[{"configMapRef":{}}]}]}""",
        "containers[0].envFrom[0].configMapRef.name")]
    [InlineData("""{"containers":[{"name":"c","image":"x","lifecycle":{"preStop":{"httpGet":{"port":0}}}}]}""",
        "containers[0].lifecycle.preStop.httpGet.port")]
    public void Field_of_a_pod_is_refused(string spec, string field)
    {
        var given = JsonNode.Parse(spec)!.AsObject();
        given["containers"] ??= JsonNode.Parse("""[{"name":"c","image":"x"}]""");
        var pod = Created("v1", "Pod", new JsonObject { ["spec"] = given }.ToJsonString());
        Assert.Equal([$"spec.{field}"], Definition("v1", "Pod").ValidateCreate(pod).Select(cause => cause.Field));
    }

    [Theory]
    [InlineData("certificates.k8s.io/v1", "CertificateSigningRequest", "user:Ann")]
    [InlineData("policy/v1", "PodDisruptionBudget", "Web_budget")]
    [InlineData("rbac.authorization.k8s.io/v1", "Role", "system:Reader")]
    public void Name_may_be_any_segment_of_a_path(string apiVersion, string kind, string name)
    {
        var definition = Definition(apiVersion, kind);
        var item = definition.Blank();
        var causes = definition.ValidateCreate(item with
        {
            Metadata = item.Metadata with { Name = name, Namespace = definition.Namespaced ? "default" : "" },
        });
        Assert.DoesNotContain(causes, cause => cause.Field == "metadata.name");
    }

    [Theory]
    [InlineData("apps/v1", "StatefulSet", """{"spec":{"selector":{"matchLabels":{"a":"b"}},TEMPLATE}}""",
        """{"spec":{"serviceName":"other","selector":{"matchLabels":{"a":"b"}},TEMPLATE}}""", "spec")]
    [InlineData("batch/v1", "Job", """{"spec":{ONCE}}""", """{"spec":{"parallelism":2,"completions":2,ONCE}}""", "spec.completions")]
    [InlineData("v1", "PersistentVolumeClaim", """{"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}""",
        """{"spec":{"accessModes":["ReadWriteMany"],"resources":{"requests":{"storage":"1Gi"}}}}""", "spec")]
    [InlineData("rbac.authorization.k8s.io/v1", "RoleBinding", """{"roleRef":{"kind":"Role","name":"r"}}""",
        """{"roleRef":{"kind":"Role","name":"s"}}""", "roleRef")]
    [InlineData("scheduling.k8s.io/v1", "PriorityClass", """{"value":1}""", """{"value":2}""", "value")]
    public void Fixed_field_cannot_change(string apiVersion, string kind, string before, string after, string field)
    {
        var (old, next) = (Created(apiVersion, kind, before), Created(apiVersion, kind, after));
        Assert.Empty(Definition(apiVersion, kind).ValidateUpdate(old, old));
        Assert.Equal([field], Definition(apiVersion, kind).ValidateUpdate(next, old).Select(cause => cause.Field));
    }

    /// <summary>An earlier version of Hive did not set the volume mode.</summary>
    [Theory]
    [InlineData("apps/v1", "StatefulSet",
        """{"spec":{"selector":{"matchLabels":{"a":"b"}},"volumeClaimTemplates":[{"metadata":{"name":"v"},"spec":{CLAIM}}],TEMPLATE}}""")]
    [InlineData("v1", "Pod",
        """{"spec":{"containers":[{"name":"c","image":"x"}],"volumes":[{"name":"v","ephemeral":{"volumeClaimTemplate":{"spec":{CLAIM}}}}]}}""")]
    public void Object_that_was_stored_without_a_later_default_can_still_change(string apiVersion, string kind, string json)
    {
        const string Claim = "\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}";
        var definition = Definition(apiVersion, kind);
        var today = Encoding.UTF8.GetString(definition.WriteStored(
            Created(apiVersion, kind, json.Replace("CLAIM", Claim, StringComparison.Ordinal))));
        var stored = definition.ReadStored(Encoding.UTF8.GetBytes(
            today.Replace(",\"volumeMode\":\"Filesystem\"", "", StringComparison.Ordinal))).Value!;
        var labelled = definition.PrepareForUpdate(stored with
        {
            Metadata = stored.Metadata with { Labels = StringMap.Of(("a", "b")) },
        }, stored);
        Assert.Contains("volumeMode", Encoding.UTF8.GetString(definition.WriteStored(labelled)), StringComparison.Ordinal);
        Assert.DoesNotContain("volumeMode", Encoding.UTF8.GetString(definition.WriteStored(stored)), StringComparison.Ordinal);
        Assert.Empty(definition.ValidateUpdate(labelled, stored));
    }

    [Fact]
    public void Container_defaults_of_a_limit_range_are_derived_from_each_other()
    {
        var range = (LimitRange)Created("v1", "LimitRange",
            """{"spec":{"limits":[{"type":"Container","max":{"cpu":"2"},"min":{"memory":"1Mi"}}]}}""");
        var limit = Assert.Single(range.Spec.Limits);
        Assert.Equal(("2", "2", "1Mi"), (limit.Default["cpu"].ToString(), limit.DefaultRequest["cpu"].ToString(),
            limit.DefaultRequest["memory"].ToString()));
    }

    private static KindDefinition Definition(string apiVersion, string kind)
    {
        Assert.True(KindCatalog.BuiltIn.TryFindKind(apiVersion, kind, out var definition));
        return definition;
    }

    /// <summary>The object in the form in which the API server validates it.</summary>
    private static HiveObject Created(string apiVersion, string kind, string json)
    {
        var definition = Definition(apiVersion, kind);
        var body = json.Replace("TEMPLATE", Template, StringComparison.Ordinal).Replace("ONCE", Once, StringComparison.Ordinal);
        var read = definition.Read(Encoding.UTF8.GetBytes(body), BodyFormat.Json, strict: true);
        Assert.True(read.Ok, read.Error);
        Assert.Empty(read.Problems);
        var item = definition.PrepareForCreate(read.Value);
        return definition.WithIdentity(item with
        {
            Metadata = item.Metadata with { Name = "thing", Namespace = definition.Namespaced ? "default" : "", Uid = "1" },
        });
    }
}
