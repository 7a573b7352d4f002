using System.CommandLine;
using Hive.Compose;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Transfer.Reading;

namespace Hive.Commands.Applying;

/// <summary>The option <c>--compose</c>, with which a command takes the namespace and the names of a Compose project.</summary>
internal static class ComposeTarget
{
    private static readonly Option<string[]> Files = new("--compose")
    {
        Description = "A Compose file or its folder. The namespace and the names are then those of its project",
    };

    public static void AddTo(Command command)
    {
        command.Add(Files);
        GivenFiles.AddOptionsTo(command);
    }

    /// <summary>Returns null without the option.</summary>
    public static ComposeInput? Read(ParseResult parsed)
    {
        string[] sources = parsed.GetValue(Files) ?? [];
        ComposeInput? project = GivenFiles.Read(parsed, sources).Project;
        if (project is null && sources.Length > 0) throw new UsageException("--compose needs a Compose file, which has the key services");
        return project;
    }

    /// <summary>Returns the namespace, and the word as <c>TYPE/NAME</c> if it names a service of the project.</summary>
    public static async Task<(string Namespace, string Word)> ResolveAsync(
        CommandContext context, ParseResult parsed, string word, CancellationToken cancellation)
    {
        if (Read(parsed) is not { } project) return (context.NamespaceOf(parsed), word);
        HiveObject workload = await FindWorkloadAsync(context, project, word, cancellation);
        return (project.Namespace, ObjectReader.TitleOf(workload));
    }

    public static async Task<HiveObject> FindWorkloadAsync(
        CommandContext context, ComposeInput project, string service, CancellationToken cancellation)
    {
        string[] known = [.. project.Source.Services, .. project.Source.InactiveServices];
        if (!known.Contains(service)) throw new UsageException($"the project has no service {service}. It has {string.Join(", ", known)}");

        var reader = new ObjectReader(context.Client, project.Namespace, cancellation);
        string selector = $"{ComposeNames.ProjectLabel}={project.Label},{ComposeNames.ServiceLabel}={ComposeNames.Of(service)}";
        HiveObject? workload = (await reader.ListAsync<Deployment>(selector)).FirstOrDefault();
        workload ??= (await reader.ListAsync<DaemonSet>(selector)).FirstOrDefault();
        workload ??= (await reader.ListAsync<Job>(selector)).FirstOrDefault();
        return workload ?? throw new RefusalException($"{service} is not in the namespace {project.Namespace}. Apply its project first");
    }
}
