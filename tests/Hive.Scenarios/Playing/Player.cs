using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Client.Kubernetes;

namespace Hive.Scenarios;

/// <summary>Carries out the steps of one scenario. It does not know which kind of cluster it talks to.</summary>
internal sealed partial class Player(Stage stage, Scene scene, Scenario scenario)
{
    private const int MostRounds = 30;

    private readonly ScriptedNodes _nodes = new(stage, scene);
    private readonly DateTime _start = DateTime.UtcNow;
    private int _answers, _dueTimes;

    /// <summary>
    /// Pauses after each step and each round of the nodes, and yields its label and its actions. The
    /// caller continues when the controllers are done.
    /// </summary>
    public async IAsyncEnumerable<(string Label, JsonObject[] Actions)> PlayAsync()
    {
        for (int node = 1; node <= scenario.Nodes; node++) await stage.AddNodeAsync($"{scene.Namespace}-n{node}", scene.Namespace);
        yield return ("0", []);
        foreach ((int index, JsonObject[] step) in scenario.Steps.Index())
        {
            foreach (JsonObject action in step) await ActAsync(await FillInAsync(action));
            yield return ($"{index + 1}", step);
            if (step.Any(action => IsSet(action, "hold"))) continue;
            for (int round = 1; _nodes.HasWork; round++)
            {
                if (round > MostRounds) throw new InvalidDataException($"pods still come and go after step {index + 1}");
                await _nodes.RunRoundAsync();
                yield return ($"{index + 1}.{round}", []);
            }
        }
    }

    private static bool IsSet(JsonObject action, string option) => (bool?)action[option] == true;

    private async Task<JsonObject> FillInAsync(JsonObject action)
    {
        string text = action.ToJsonString()
            .Replace("$pool", scenario.Nodes > 0 ? "$ns" : Stage.SharedNode, StringComparison.Ordinal)
            .Replace("$never", YearlySchedule(daysAgo: 60), StringComparison.Ordinal)
            .Replace("$ns", scene.Namespace, StringComparison.Ordinal);
        foreach (Match match in UidOf().Matches(text))
        {
            Reply owner = await stage.SendAsync(HttpMethod.Get, Paths(match.Groups[1].Value).First(), null);
            owner.Check();
            text = text.Replace(match.Value, $"{JsonNode.Parse(owner.Body)!["metadata"]!["uid"]}", StringComparison.Ordinal);
        }
        return JsonNode.Parse(text)!.AsObject();
    }

    private async Task ActAsync(JsonObject action)
    {
        (string verb, JsonNode? subject) = action.First();
        int most = IsSet(action, "all") ? int.MaxValue : 1;
        switch (verb)
        {
            case "create" or "apply":
                foreach (JsonObject item in Scenario.OneOrMany(subject!))
                {
                    Judge(action, await (verb == "create" ? stage.CreateAsync(scene.Namespace, item) : ApplyAsync(item, action)));
                }
                break;
            case "refuse":
                scene.Refuse((string?)subject);
                break;
            case "metrics":
                foreach ((string name, JsonNode? value) in subject!.AsObject()) scene.Metrics[name] = $"{value}";
                break;
            case "wait" or "until":
                break;
            case "finish" or "fail" or "ready" or "unready" or "stop":
                SeenObject[] named = scene.Find("Pod", $"{subject}".Split('/')[^1]);
                SeenObject[] pods = [.. named.Where(pod => verb == "stop" ? pod.IsTerminating : !pod.HasEnded)];
                if (pods.Length == 0 && !IsSet(action, "mayFail")) throw new InvalidDataException($"there is no {subject} to {verb}");
                foreach (SeenObject pod in pods.Take(most)) await ReportAsync(verb, pod, action);
                break;
            default:
                foreach (string path in Paths($"{subject}").Take(most)) Judge(action, await ChangeAsync(verb, path, action));
                break;
        }
    }

    private void Judge(JsonObject action, Reply reply)
    {
        string verb = action.First().Key;
        if (IsSet(action, "mayFail") || verb == "evict") scene.Note("Answers", $"{++_answers}. {verb} {reply.Code}");
        else reply.Check();
    }

    private IEnumerable<string> Paths(string target)
    {
        if (target.Split('/') is not [var kind, var name]) throw new InvalidDataException($"\"{target}\" is not KIND/NAME");
        ApiResource resource = stage.Resource(kind);
        return scene.Find(resource.Kind, name).Select(seen => seen.Name).DefaultIfEmpty(name)
            .Select(found => resource.ObjectPath(scene.Namespace, found));
    }

    private Task ReportAsync(string verb, SeenObject pod, JsonObject action) => verb switch
    {
        "finish" => _nodes.EndAsync(pod, 0),
        "fail" => _nodes.EndAsync(pod, (int?)action["code"] ?? 1),
        "stop" => _nodes.StopAsync(pod),
        _ => _nodes.RunAsync(pod, verb == "ready", (int?)action["restarts"] ?? 0),
    };

    private Task<Reply> ChangeAsync(string verb, string path, JsonObject action) => verb switch
    {
        "patch" => PatchAsync($"{path}/{action["sub"]}".TrimEnd('/'), action["with"]!.ToJsonString(), IsSet(action, "strategic")),
        "set" => PatchSpecAsync(path, action["to"]!.ToJsonString()),
        "scale" => PatchSpecAsync($"{path}/scale", $$"""{"replicas":{{action["to"]}}}"""),
        "suspend" => PatchSpecAsync(path, """{"suspend":true}"""),
        "resume" => PatchSpecAsync(path, """{"suspend":false}"""),
        "pause" => PatchSpecAsync(path, """{"paused":true}"""),
        "unpause" => PatchSpecAsync(path, """{"paused":false}"""),
        "image" => PatchAsync(path, $$"""[{"op":"replace","path":"/spec/template/spec/containers/0/image","value":"{{action["to"]}}"}]"""),
        "label" => PatchAsync(path, $$"""{"metadata":{"labels":{{action["with"]}} } }"""),
        "annotate" => PatchAsync(path, $$"""{"metadata":{"annotations":{{action["with"]}} } }"""),
        "due" => MakeDueAsync(path),
        "delete" => stage.SendAsync(HttpMethod.Delete, path, new JsonObject
        {
            ["propagationPolicy"] = (string?)action["propagation"] ?? "Background",
            ["gracePeriodSeconds"] = (int?)action["grace"],
        }),
        "evict" => stage.SendAsync(HttpMethod.Post, $"{path}/eviction?fieldManager=user",
            UsualObjects.Expand(new() { ["eviction"] = path.Split('/')[^1] })),
        _ => throw new InvalidDataException($"\"{verb}\" is no action"),
    };

    /// <summary>Moves a CronJob's schedule to a day between its last run and today, so that one run is due at once.</summary>
    private async Task<Reply> MakeDueAsync(string path)
    {
        if (_dueTimes++ == 0)
        {
            (await PatchAsync($"{path}/status", $$"""{"status":{"lastScheduleTime":"{{_start.AddDays(-40):s}}Z"} }""")).Check();
        }
        (await PatchSpecAsync(path, $$"""{"schedule":"{{YearlySchedule(daysAgo: 30 - _dueTimes)}}"}""")).Check();
        // After a change of the schedule alone, Kubernetes sleeps until the next time in the future.
        return await PatchAsync(path, $$"""{"metadata":{"labels":{"due":"{{_dueTimes}}"} } }""");
    }

    private string YearlySchedule(int daysAgo) => $"0 12 {_start.AddDays(-daysAgo).Day} {_start.AddDays(-daysAgo).Month} *";

    private Task<Reply> ApplyAsync(JsonObject item, JsonObject action)
    {
        string path = stage.Resource(item).ObjectPath(scene.Namespace, $"{item["metadata"]!["name"]}");
        string query = $"fieldManager={action["manager"] ?? "user"}&force={action["force"] ?? false}";
        return stage.SendAsync(HttpMethod.Patch, $"{path}?{query}", item, "application/apply-patch+yaml");
    }

    private Task<Reply> PatchSpecAsync(string path, string spec) => PatchAsync(path, $$"""{"spec":{{spec}}}""");

    private Task<Reply> PatchAsync(string path, string patch, bool isStrategic = false)
    {
        string type = patch.StartsWith('[') ? "application/json-patch+json"
            : isStrategic ? KubernetesClient.StrategicMergePatch : KubernetesClient.MergePatch;
        return stage.SendAsync(HttpMethod.Patch, $"{path}?fieldManager=user", JsonNode.Parse(patch), type);
    }

    [GeneratedRegex(@"\$uid\(([^)]+)\)")]
    private static partial Regex UidOf();
}
