using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Shop;

/// <summary>Kills a command as soon as the leader has its operation. The result is that of the operation.</summary>
internal static class DyingTerminal
{
    public static bool BeginsOperation(string[] words) => words
        is ["node", "drain", ..]
        or ["volume", "move" or "class" or "rollback" or "failover", ..]
        or ["backup", "restore", "node" or "claim" or "namespace", ..]
        || words.Contains("--with-data");

    /// <summary>A command that ends without an operation, for example during an upgrade, gives its own result.</summary>
    public static async Task<ToolResult> TypeAsync(Rack rack, string[] words, Action<string> say)
    {
        string? former = await FindLastAsync(rack);
        using Process command = rack.StartHive(words);
        command.StandardInput.Close();
        Task<string> output = command.StandardOutput.ReadToEndAsync(), error = command.StandardError.ReadToEndAsync();

        string? begun = null;
        try
        {
            await Poll.UntilAsync(async () =>
            {
                begun = await FindLastAsync(rack);
                return command.HasExited || (former is not null && begun is not null && begun != former);
            }, "the command has begun its operation", Tool.Timeout);
            if (command.HasExited) return new ToolResult(command.ExitCode, await output, await error);
        }
        finally
        {
            command.Kill();
        }
        say($"the command is killed, and operation {begun} goes on");
        ToolResult rest = await rack.HiveAsync(["operation", "follow", begun!], Tool.Timeout);

        // The command has printed its preview before it died.
        return new ToolResult(rest.ExitCode, await output + rest.Output, await error + rest.Error);
    }

    /// <summary>Returns an empty text if there is no operation, and null if the queens give no list.</summary>
    private static async Task<string?> FindLastAsync(Rack rack)
    {
        JsonNode? list = await rack.View.GetAsync("/hive/v1/operations");
        return list is null ? null : $"{list.Items().FirstOrDefault()?["id"]}";
    }
}
