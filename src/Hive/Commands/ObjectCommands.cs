using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Commands.Applying;
using Hive.Configuration;
using Hive.Context;
using Hive.Primitives;
using Hive.Terminal;
using Hive.Transfer.Reading;

namespace Hive.Commands;

/// <summary>Commands for single objects: delete, patch, scale, logs.</summary>
internal static class ObjectCommands
{
    public static readonly Argument<string[]> What = new("what")
    {
        Description = "TYPE NAME... or TYPE/NAME...",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public static Command CreateDelete()
    {
        var files = new Option<string[]>("--filename", "-f")
        {
            Description = "Delete the objects in these manifests, or the services of a Compose file",
            AllowMultipleArgumentsPerToken = true,
        };
        var grace = new Option<string?>("--grace-period") { Description = "Time that a pod has to stop by itself, such as 30s or 2m" };
        var command = new Command("delete", "Delete objects") { What, files, CommandContext.Namespace, grace, GivenFiles.RemoveOrphans };
        GivenFiles.AddOptionsTo(command);
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            var given = GivenFiles.Read(parsed, parsed.GetValue(files) ?? []);
            if (given.Project is { } project)
            {
                if (parsed.GetValue(What) is [_, ..]) throw new UsageException("-f deletes all services of a Compose file; name none");
                if (parsed.GetValue(grace) is not null) throw new UsageException("a Compose file has stop_grace_period for --grace-period");
                return await ComposeRemoval.RunAsync(context, project, parsed.GetValue(GivenFiles.RemoveOrphans), cancellation);
            }
            var options = new JsonObject { ["propagationPolicy"] = "Background" };
            if (parsed.GetValue(grace) is { } period) options["gracePeriodSeconds"] = DurationText.ReadWholeSeconds(period, grace.Name);
            int code = 0;
            foreach ((string label, string path) in await TargetsAsync(context, parsed, given.Objects, cancellation))
            {
                ApiAnswer answer = await context.Client.DeleteAsync(path, options, cancellation);
                if (answer.Ok) Console.WriteLine($"{label} deleted");
                else code = CommandContext.Complain(answer, label);
            }
            return code;
        }));
        return command;
    }

    public static Command CreatePatch()
    {
        var text = new Option<string>("--patch", "-p")
        {
            Description = "The fields as JSON. null removes a field",
            Required = true,
        };
        var type = new Option<string>("--type")
        {
            Description = "strategic merges lists such as containers by name; merge replaces them. Custom resources have only merge",
            DefaultValueFactory = _ => "strategic",
        }.AcceptOnlyFromAmong("strategic", "merge");
        var command = new Command("patch", "Change single fields of objects") { What, CommandContext.Namespace, text, type };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            JsonObject patch = ParsePatch(parsed.GetValue(text) ?? "");
            // Without a list or a directive both forms mean the same, and custom resources take only one of them.
            bool isStrategic = parsed.GetValue(type) == "strategic" && parsed.GetValue(text).AsSpan().ContainsAny('[', '$');
            string form = isStrategic ? KubernetesClient.StrategicMergePatch : KubernetesClient.MergePatch;
            int code = 0;
            foreach ((string label, string path) in await TargetsAsync(context, parsed, [], cancellation))
            {
                ApiAnswer answer = await context.Client.PatchAsync(
                    path + "?fieldManager=hive-patch&fieldValidation=Strict", patch, form, cancellation);
                CommandContext.ShowWarnings(answer);
                if (answer.Ok) Console.WriteLine($"{label} patched");
                else code = CommandContext.Complain(answer, label);
            }
            return code;
        }));
        return command;
    }

    private static JsonObject ParsePatch(string text)
    {
        const string Hint = """--patch takes a JSON object, such as '{"spec":{"paused":false}}'""";
        try
        {
            return DeepJson.Parse(text) as JsonObject ?? throw new UsageException(Hint);
        }
        catch (System.Text.Json.JsonException)
        {
            throw new UsageException(Hint);
        }
    }

    public static Command CreateScale()
    {
        var replicas = new Option<int>("--replicas") { Description = "How many copies", Required = true };
        var command = new Command("scale", "Change the number of replicas") { What, CommandContext.Namespace, replicas };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            int code = 0;
            foreach ((string label, string path) in await TargetsAsync(context, parsed, [], cancellation))
            {
                ApiAnswer answer = await Scaling.SetAsync(parsed.GetValue(replicas),
                    () => context.Client.GetAsync(path + "/scale", cancellation),
                    patch => context.Client.PatchAsync(path + "/scale", patch, KubernetesClient.MergePatch, cancellation));
                CommandContext.ShowWarnings(answer);
                if (answer.Ok) Console.WriteLine($"{label} scaled");
                else code = CommandContext.Complain(answer, label);
            }
            return code;
        }));
        return command;
    }

    public static Command CreateLogs()
    {
        var pod = new Argument<string>("pod") { Description = "POD or TYPE/NAME (of a workload with a selector)" };
        var follow = new Option<bool>("--follow", "-f") { Description = "Continue to print new lines" };
        var container = new Option<string?>("--container", "-c") { Description = "Container" };
        var tail = new Option<int?>("--tail") { Description = "Print only this many of the last lines" };
        var previous = new Option<bool>("--previous", "-p") { Description = "Show the log of the previous run" };
        var timestamps = new Option<bool>("--timestamps") { Description = "With times" };
        var since = new Option<string?>("--since")
        {
            Description = "Merge the lines of all present and former pods from this time on, such as 10m, 2d or 03:00. "
                + "With -f or -p, only one pod",
        };
        var command = new Command("logs", "Show the output of a container, or of all pods that a workload has had")
        {
            pod,
            CommandContext.Namespace,
            follow,
            container,
            tail,
            previous,
            timestamps,
            since,
        };
        ComposeTarget.AddTo(command);
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            (string @namespace, string word) = await ComposeTarget.ResolveAsync(context, parsed, parsed.GetValue(pod) ?? "", cancellation);
            var query = new List<string>();
            if (parsed.GetValue(container) is { } c) query.Add("container=" + Uri.EscapeDataString(c));
            if (parsed.GetValue(tail) is { } lines) query.Add("tailLines=" + lines.ToString(CultureInfo.InvariantCulture));
            if (parsed.GetValue(since) is { } when) query.Add(MergedLogs.SinceFilter(when));
            var merged = new MergedLogs(context, @namespace, [.. query], parsed.GetValue(timestamps));
            bool isOfOneRun = parsed.GetValue(since) is null || parsed.GetValue(follow) || parsed.GetValue(previous);
            if (!isOfOneRun) return await merged.PrintAsync(word, cancellation);

            string name = await PodOfAsync(context, word, @namespace, cancellation);
            if (name != word.Split('/')[^1]) await Console.Error.WriteLineAsync($"This is the pod {name}. --since alone merges all pods.");
            if (parsed.GetValue(follow)) query.Add("follow=true");
            if (parsed.GetValue(previous)) query.Add("previous=true");
            if (parsed.GetValue(timestamps)) query.Add("timestamps=true");
            string path =
                $"/api/v1/namespaces/{Uri.EscapeDataString(@namespace)}/pods/{Uri.EscapeDataString(name)}/log?{string.Join('&', query)}";
            return await StreamAsync(context, path, name, merged, cancellation);
        }));
        return command;
    }

    /// <summary>Prints a pod's log from its beginning until its container ends.</summary>
    public static Task<int> FollowLogAsync(CommandContext context, Objects.Pod pod, CancellationToken cancellation)
    {
        var merged = new MergedLogs(context, pod.Namespace, [], false);
        return StreamAsync(context, $"{ObjectReader.PathOf(pod)}/log?follow=true", pod.Name, merged, cancellation);
    }

    private static async Task<int> StreamAsync(
        CommandContext context, string path, string name, MergedLogs merged, CancellationToken cancellation)
    {
        var opened = await context.Client.OpenAsync(HttpMethod.Get, path, null, KubernetesClient.Json,
            "application/json, */*", cancellation);
        if (opened.Response is null) return CommandContext.Complain(new ApiAnswer(0, null, opened.Fate, opened.Problem), name);
        using HttpResponseMessage response = opened.Response;
        if ((int)response.StatusCode == 404 && await merged.TryPrintFormerAsync(name, cancellation)) return 0;
        if (!response.IsSuccessStatusCode)
        {
            string text = await response.Content.ReadAsStringAsync(cancellation);
            JsonObject? status = null;
            try
            {
                status = DeepJson.Parse(text) as JsonObject;
            }
            catch (System.Text.Json.JsonException)
            {
                // The answer is not a Status, so print its text below.
            }
            return CommandContext.Complain(new ApiAnswer((int)response.StatusCode, status, Client.Connections.Fate.Answered, text), "");
        }
        await using Stream output = Console.OpenStandardOutput();
        await using Stream log = await response.Content.ReadAsStreamAsync(cancellation);
        byte[] buffer = new byte[16 * 1024];
        try
        {
            for (int read; (read = await log.ReadAsync(buffer, cancellation)) > 0;)
            {
                await output.WriteAsync(buffer.AsMemory(0, read), cancellation);
                await output.FlushAsync(cancellation);
            }
            return 0;
        }
        catch (IOException failure)
        {
            return CommandContext.Complain(new ApiAnswer(0, null, Client.Connections.Fate.Answered,
                $"the log of {name} ended early: {failure.Message}"), "");
        }
    }

    /// <summary>The pod with this name, or one that a workload selects. A running one comes first.</summary>
    internal static async Task<string> PodOfAsync(CommandContext context, string word, string @namespace, CancellationToken cancellation)
    {
        string[] parts = word.Split('/', 2);
        if (parts.Length == 1) return word;
        ApiResource resource = await context.ResourceAsync(parts[0], cancellation);
        if (resource.Plural == "pods") return parts[1];
        ApiAnswer owner = await context.Client.GetAsync(resource.ObjectPath(@namespace, parts[1]), cancellation);
        if (!owner.Ok) throw new UsageException(owner.Message);
        string query = PodSelector.ToQuery(owner.Body?["spec"]?["selector"])
            ?? throw new UsageException($"{word} has no selector for pods");
        ApiAnswer pods = await context.Client.GetAsync(
            $"/api/v1/namespaces/{@namespace}/pods?labelSelector={Uri.EscapeDataString(query)}", cancellation);
        static bool Stays(JsonNode? pod) => (string?)pod?["status"]?["phase"] == "Running" && pod["metadata"]?["deletionTimestamp"] is null;
        return (string?)pods.Body?["items"]?.AsArray().OrderByDescending(Stays).FirstOrDefault()?["metadata"]?["name"]
            ?? throw new UsageException($"{word} has no pods");
    }

    public static async Task<IReadOnlyList<(string Label, string Path)>> TargetsAsync(
        CommandContext context, ParseResult parsed, IReadOnlyList<Objects.Yaml.Manifest> manifests, CancellationToken cancellation)
    {
        string @namespace = context.NamespaceOf(parsed);
        if (manifests.Count > 0)
        {
            ResourceCatalog catalog = await context.CatalogAsync(cancellation);
            return [.. manifests.Select(manifest =>
            {
                ApiResource resource = catalog.FindKind(manifest.ApiVersion, manifest.Kind)
                    ?? throw new UsageException($"the server has no kind \"{manifest.Kind}\"");
                // Without a name, the path would be that of all objects of the kind.
                if (manifest.Name.Length == 0) throw new UsageException($"a manifest of the kind {manifest.Kind} has no metadata.name");
                return ($"{resource.QualifiedSingular} \"{manifest.Name}\"",
                    resource.ObjectPath(manifest.Namespace.Length > 0 ? manifest.Namespace : @namespace, manifest.Name));
            })];
        }
        string[] words = parsed.GetValue(What) ?? [];
        if (words.Length == 0) throw new UsageException("the objects are missing: use TYPE NAME, or TYPE/NAME");
        IReadOnlyList<(ApiResource Resource, string? Name)> targets = await GetCommand.TargetsAsync(context, words, cancellation);
        return [.. targets.Select(t => t.Name is null
            ? throw new UsageException($"the names of the {t.Resource.Plural} are missing: use TYPE NAME, or TYPE/NAME")
            : ($"{t.Resource.QualifiedSingular} \"{t.Name}\"", t.Resource.ObjectPath(@namespace, t.Name)))];
    }
}
