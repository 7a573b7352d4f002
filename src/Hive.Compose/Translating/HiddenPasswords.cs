using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects.Yaml;

namespace Hive.Compose;

/// <summary>
/// Moves the passwords of a finished pod into Secrets, because more users may read a pod. Any word of a
/// command or a file can be a password, so a cluster gets all of them in Secrets. Manifests for the user
/// hide only those with a recognized password.
/// </summary>
internal sealed class HiddenPasswords(ServiceScope service)
{
    private readonly Passwords _passwords = new(service.Source);

    private readonly bool _hidesAll = service.Project.Secrets.HasViewers;

    /// <summary>The container's further variables, whose values are in Secrets.</summary>
    private readonly List<EnvVar> _added = [];

    /// <summary>Adds the Secrets to the service's objects, and removes the ConfigMaps that they replace.</summary>
    public PodSpec MoveOutOf(PodSpec pod)
    {
        Container container = pod.Containers.Single();
        EnvVar[] readable = HideVariables(container.Env);
        string[] entrypoint = HideWords(container.Command, "entrypoint");
        string[] arguments = HideWords(container.Args, "command");

        // A Job must not depend on the versions of the nodes, because it would run again after their upgrade.
        bool isJob = pod.RestartPolicy == RestartPolicy.Never;
        bool hidesChecks = _hidesAll && (isJob || service.Project.Secrets.NodesReadHiddenCommands);
        Probe? readiness = HideProbe(container.ReadinessProbe, hidesChecks), startup = HideProbe(container.StartupProbe, hidesChecks);
        Lifecycle? hooks = HideHooks(container.Lifecycle, hidesChecks);
        Volume[] volumes = HideConfigs(pod.Volumes);
        container = container with
        {
            Env = [.. readable, .. _added.DistinctBy(variable => variable.Name)],
            Command = entrypoint,
            Args = arguments,
            ReadinessProbe = readiness,
            StartupProbe = startup,
            Lifecycle = hooks,
        };
        return pod with { Containers = [container], Volumes = volumes };
    }

    /// <summary>Leaves out the labels with a password. No program on a node reads labels.</summary>
    public ObjectMeta DropFrom(ObjectMeta metadata)
    {
        static bool IsForLogin(string key) => Passwords.IsName(key) || key.Contains("auth.users", StringComparison.OrdinalIgnoreCase);
        bool LooksLikePassword(Element label) => IsForLogin(label.Key) || _passwords.AreIn(label);
        bool HasPassword(Element label) => label.HasPassword || ((_hidesAll || label.IsFromVariable) && LooksLikePassword(label));

        IEnumerable<Element> ofDeploy = service["deploy"]?.EntriesOf("labels") ?? [];
        Element[] labels = [.. service.Source.EntriesOf("labels"), .. service.Source.EntriesOf("annotations"), .. ofDeploy];
        Element[] dropped = [.. labels.Where(HasPassword)];
        foreach (Element label in dropped) service.Remarks.Warn(label, "is dropped, because all who may read pods would see its password");
        foreach (Element label in labels.Except(dropped).Where(label => label.MayBeSecret))
        {
            service.Remarks.Warn(label, "all who may read pods see its variable. Keep passwords out of labels");
        }
        var kept = metadata.Annotations.Where(annotation => dropped.All(label => label.Key != annotation.Key));
        return metadata with { Annotations = StringMap.FromPairs(kept) };
    }

    private static Bytes BytesOf(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Returns the variables that stay as they are.</summary>
    private EnvVar[] HideVariables(IReadOnlyList<EnvVar> variables)
    {
        bool MayHavePassword(EnvVar variable) =>
            Passwords.IsName(variable.Name)
            || _passwords.AreIn(service["environment"]?[variable.Name])
            || (_hidesAll && !Passwords.IsPlainSetting(variable.Name, variable.Value));

        EnvVar[] hidden = [.. variables.Where(variable => variable.Value.Length > 0 && MayHavePassword(variable))];
        if (hidden.Length > 0) AddVariables("passwords", hidden.ToDictionary(one => one.Name, one => Programs.Plain(one.Value)));
        return [.. variables.Except(hidden)];
    }

    /// <summary>The node replaces <c>$(NAME)</c> in the command of a container.</summary>
    /// <param name="key">The key of the Compose file that has these words.</param>
    private string[] HideWords(IReadOnlyList<string> words, string key)
    {
        // With an empty entrypoint, the command has taken its place.
        bool isHidden = _hidesAll || _passwords.MayBeIn(service["entrypoint"]) || _passwords.MayBeIn(service["command"]);
        if (!isHidden || words.Count == 0) return [.. words];
        string[] names = [.. words.Select((_, index) => $"HIVE_{key.ToUpperInvariant()}_{index}")];
        AddVariables(key, names.Zip(words.Select(Programs.Plain)).ToDictionary());
        return [.. names.Select(name => $"$({name})")];
    }

    private Probe? HideProbe(Probe? probe, bool hidesAll)
    {
        if (probe?.Exec is not { } exec) return probe;
        if (!hidesAll && !_passwords.MayBeIn(service["healthcheck"]!["test"])) return probe;
        return probe with { Exec = AddSecretCommand(exec.Command.Select(Programs.Plain), "healthcheck") };
    }

    private Lifecycle? HideHooks(Lifecycle? hooks, bool hidesAll)
    {
        LifecycleHandler? Hide(LifecycleHandler? hook, string key)
        {
            bool isHidden = hidesAll || _passwords.MayBeIn(service[key]);
            return isHidden && hook?.Exec is { } exec ? hook with { Exec = AddSecretCommand(exec.Command, key) } : hook;
        }

        if (hooks is null) return null;
        return hooks with { PostStart = Hide(hooks.PostStart, "post_start"), PreStop = Hide(hooks.PreStop, "pre_stop") };
    }

    private ExecAction AddSecretCommand(IEnumerable<string> words, string key)
    {
        string variable = $"HIVE_{key.ToUpperInvariant()}";
        string secret = AddVariables(key, new() { [variable] = SecretCommand.WriteLine(words) });
        return new() { Command = new SecretCommand(secret, variable).Visible };
    }

    /// <summary>Returns the name of their Secret.</summary>
    private string AddVariables(string purpose, Dictionary<string, string> values)
    {
        var data = OrdinalMap.FromPairs(values.Select(one => KeyValuePair.Create(Programs.DataKey(one.Key), BytesOf(one.Value))));
        string secret = service.AddVersioned($"{service.Name}-{ComposeNames.Of(purpose)}", new Secret { Data = data });
        foreach (string name in values.Keys)
        {
            _added.Add(new() { Name = name, ValueFrom = new() { SecretKeyRef = new() { Name = secret, Key = Programs.DataKey(name) } } });
        }
        return secret;
    }

    /// <summary>Replaces each ConfigMap of the service that may have a password by a Secret.</summary>
    private Volume[] HideConfigs(IEnumerable<Volume> volumes)
    {
        Dictionary<string, string> secrets = [];
        foreach (Manifest map in service.Objects.Where(one => one.Kind == nameof(ConfigMap)).ToArray())
        {
            (string key, byte[] content) = ReadSingleFile(map);
            if (!_hidesAll && !IsConfigFromVariable(key) && !_passwords.AreIn(Encoding.UTF8.GetString(content))) continue;
            service.Objects.Remove(map);
            var secret = new Secret { Data = OrdinalMap<Bytes>.Empty.With(key, content) };
            secrets[map.Name] = service.AddVersioned($"{service.Name}-config", secret);
        }
        Volume Replace(Volume volume) => volume.ConfigMap is { } map && secrets.TryGetValue(map.Name, out string? secret)
            ? volume with { ConfigMap = null, Secret = new() { SecretName = secret, Items = map.Items } }
            : volume;

        return [.. volumes.Select(Replace)];
    }

    /// <summary>Returns the one file in the ConfigMap of a config, which is text or binary.</summary>
    private static (string Key, byte[] Content) ReadSingleFile(Manifest map)
    {
        bool isBinary = map.Document["binaryData"] is JsonObject { Count: > 0 };
        (string key, JsonNode? value) = map.Document[isBinary ? "binaryData" : "data"]!.AsObject().Single();
        string text = (string)value!;
        return (key, isBinary ? Convert.FromBase64String(text) : Encoding.UTF8.GetBytes(text));
    }

    private bool IsConfigFromVariable(string dataKey) => service.Source.ItemsOf("configs")
        .Select(use => service.Project.Resource("configs", use.Require("source").Text))
        .Where(config => Programs.DataKey(config.Key) == dataKey)
        .Any(config => config["environment"] is not null || config["content"] is { IsFromVariable: true } or { HasPassword: true });
}
