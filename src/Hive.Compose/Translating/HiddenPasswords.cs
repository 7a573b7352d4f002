using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects.Yaml;

namespace Hive.Compose;

/// <summary>
/// Moves the passwords of a finished pod into a Secret, because more users may read a pod. A command then
/// gets them through variables of the container.
/// </summary>
internal sealed class HiddenPasswords(ServiceScope service)
{
    private const string Shell = "/bin/sh";

    /// <summary>The values for the Secret, by the names of their variables.</summary>
    private readonly SortedDictionary<string, string> _hidden = new(StringComparer.Ordinal);

    private Passwords Known => service.Project.Source.Passwords;

    public PodTemplateSpec TakeOutOf(PodTemplateSpec template)
    {
        Container container = template.Spec.Containers.Single();
        EnvVar[] readable = [.. container.Env.Where(variable => !IsPassword(variable))];
        foreach (EnvVar variable in container.Env.Except(readable)) _hidden[variable.Name] = Programs.Plain(variable.Value);
        container = container with
        {
            Command = [.. container.Command.Select((word, index) => HideWord(word, $"HIVE_ENTRYPOINT_{index}"))],
            Args = [.. container.Args.Select((word, index) => HideWord(word, $"HIVE_COMMAND_{index}"))],
            ReadinessProbe = Hide(container.ReadinessProbe),
            StartupProbe = Hide(container.StartupProbe),
            Lifecycle = Hide(container.Lifecycle),
        };
        container = container with { Env = [.. readable, .. StoreHidden()] };
        PodSpec pod = template.Spec with { Containers = [container], Volumes = HideConfigs(template.Spec.Volumes) };
        return new() { Metadata = DropFrom(template.Metadata), Spec = pod };
    }

    /// <summary>Leaves out the labels that have got a password from a variable. No program on a node reads labels.</summary>
    public ObjectMeta DropFrom(ObjectMeta metadata)
    {
        IEnumerable<Element> ofDeploy = service["deploy"]?.EntriesOf("labels") ?? [];
        Element[] labels = [.. service.Source.EntriesOf("labels"), .. service.Source.EntriesOf("annotations"), .. ofDeploy];
        Element[] dropped = [.. labels.Where(label => label is { IsFromVariable: true, Scalar: { } text } && Known.AreIn(text))];
        foreach (Element label in dropped) service.Remarks.Warn(label, "is dropped, because all who may read pods would see its password");
        var kept = metadata.Annotations.Where(annotation => dropped.All(label => label.Key != annotation.Key));
        return metadata with { Annotations = StringMap.FromPairs(kept) };
    }

    private static string Quote(string word) => "'" + word.Replace("'", @"'\''", StringComparison.Ordinal) + "'";

    private static Bytes BytesOf(string text) => Encoding.UTF8.GetBytes(text);

    private bool IsPassword(EnvVar variable) =>
        variable.Value.Length > 0 && (Passwords.IsName(variable.Name) || Known.AreIn(Programs.Plain(variable.Value)));

    private string HideWord(string literal, string variable)
    {
        string word = Programs.Plain(literal);
        if (!Known.AreIn(word)) return literal;
        _hidden[variable] = word;
        return $"$({variable})";
    }

    private Probe? Hide(Probe? probe) => probe?.Exec is { } exec
        ? probe with { Exec = Hide(exec, [.. exec.Command.Select(Programs.Plain)], "healthcheck") }
        : probe;

    private Lifecycle? Hide(Lifecycle? hooks) =>
        hooks is null ? null : hooks with { PostStart = Hide(hooks.PostStart, "post_start"), PreStop = Hide(hooks.PreStop, "pre_stop") };

    private LifecycleHandler? Hide(LifecycleHandler? hook, string key) =>
        hook?.Exec is { } exec ? hook with { Exec = Hide(exec, [.. exec.Command], key) } : hook;

    /// <summary>A node puts no value of a Secret into a probe or a hook, so the container's shell does.</summary>
    /// <param name="key">The key of the Compose file that has this command.</param>
    private ExecAction Hide(ExecAction exec, string[] words, string key)
    {
        if (!words.Any(Known.AreIn)) return exec;

        // An image without a shell has no PATH of programs either, so its commands begin with a path.
        bool mayLackShell = words[0].Contains('/', StringComparison.Ordinal) && words[0] is not (Shell or "/bin/bash");
        if (mayLackShell)
        {
            service.Remarks.Warn(service[key]!, $"all who may read pods see its password. To hide it, let {Shell} run the command");
            return exec;
        }
        string variable = "HIVE_" + key.ToUpperInvariant();
        _hidden[variable] = "exec " + string.Join(' ', words.Select(Quote));
        return new() { Command = [Shell, "-c", $"eval \"${variable}\""] };
    }

    private EnvVar[] StoreHidden()
    {
        if (_hidden.Count == 0) return [];
        var data = OrdinalMap.FromPairs(_hidden.Select(one => KeyValuePair.Create(Programs.DataKey(one.Key), BytesOf(one.Value))));
        string secret = service.AddVersioned($"{service.Name}-hidden", new Secret { Data = data });
        EnvVar Define(string name) =>
            new() { Name = name, ValueFrom = new() { SecretKeyRef = new() { Name = secret, Key = Programs.DataKey(name) } } };

        return [.. _hidden.Keys.Select(Define)];
    }

    /// <summary>Replaces each ConfigMap of the service that has a password by a Secret.</summary>
    private Volume[] HideConfigs(IEnumerable<Volume> volumes)
    {
        Dictionary<string, string> secrets = [];
        foreach (Manifest map in service.Objects.Where(one => one.Kind == nameof(ConfigMap)).ToArray())
        {
            if (map.Document["data"] is not JsonObject { Count: 1 } data) continue;
            (string key, JsonNode? content) = data.Single();
            if (!Known.AreIn((string)content!)) continue;
            service.Objects.Remove(map);
            var secret = new Secret { Data = OrdinalMap<Bytes>.Empty.With(key, BytesOf((string)content!)) };
            secrets[map.Name] = service.AddVersioned($"{service.Name}-config", secret);
        }
        Volume Replace(Volume volume) => volume.ConfigMap is { } map && secrets.TryGetValue(map.Name, out string? secret)
            ? volume with { ConfigMap = null, Secret = new() { SecretName = secret, Items = map.Items } }
            : volume;

        return [.. volumes.Select(Replace)];
    }
}
