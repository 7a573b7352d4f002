using Docker.DotNet.Models;
using Hive.Drone.Features;

namespace Hive.Drone.Runtimes.Docker;

/// <summary>Asks an engine for the features that depend on its version and its machine.</summary>
internal static class DockerFeatures
{
    /// <inheritdoc cref="IFeatureSource.FindLackAsync"/>
    public static async Task<string?> FindLackAsync(EngineConnection engine, PodFeatures feature, CancellationToken cancellation) =>
        feature switch
        {
            PodFeatures.Seccomp => KernelFeatures.SeccompLack,
            PodFeatures.Limits => KernelFeatures.MemoryLimitLack,
            PodFeatures.AppArmor => await LacksAsync(engine, "apparmor", cancellation)
                ? KernelFeatures.AppArmorLack ?? "Docker does not use AppArmor. Install the package apparmor, and restart Docker"
                : null,
            PodFeatures.SeLinux => await LacksAsync(engine, "selinux", cancellation) ? "Docker does not use SELinux on this machine" : null,
            PodFeatures.RecursiveReadOnly => await SpeaksNewestAsync(engine, cancellation)
                ? KernelFeatures.RecursiveReadOnlyLack
                : "this Docker is too old for that. Install Docker 25 or later",
            _ => null,
        };

    /// <summary>Chooses the control group above the containers. Null if the drone could not limit it.</summary>
    public static async Task<string?> FindControlGroupAsync(EngineConnection engine, CancellationToken cancellation)
    {
        if (!Platform.HostCalls.IsRoot) return null;
        SystemInfoResponse? info =
            (await engine.AskAsync((client, limit) => client.System.GetSystemInfoAsync(limit), cancellation, DroneLimits.EngineLook)).Value;
        if (info?.SecurityOptions?.Contains("name=rootless") == true) return null;
        return info?.CgroupDriver switch
        {
            "systemd" => PidLimits.Slice,
            "cgroupfs" => PidLimits.OfMachine.Home(),
            _ => null,
        };
    }

    /// <summary>Negotiates again, because the engine may have been upgraded while the drone ran.</summary>
    private static async Task<bool> SpeaksNewestAsync(EngineConnection engine, CancellationToken cancellation)
    {
        (string? version, string problem) = await engine.TryVersionAsync(cancellation);
        return version is null ? throw new RuntimeUnavailableException(problem) : engine.ApiVersion >= EngineConnection.NewestApi;
    }

    private static async Task<bool> LacksAsync(EngineConnection engine, string module, CancellationToken cancellation)
    {
        EngineAnswer<SystemInfoResponse> answer =
            await engine.AskAsync((client, limit) => client.System.GetSystemInfoAsync(limit), cancellation);
        if (answer.Value is not { } info) throw new RuntimeUnavailableException($"Docker does not describe itself: {answer.Message}");
        return info.SecurityOptions?.Any(option => option.Split(',')[0] == $"name={module}") != true;
    }
}
