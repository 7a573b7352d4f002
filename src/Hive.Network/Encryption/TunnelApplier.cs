using System.Net;
using Hive.Platform.Netlink;

namespace Hive.Network.Encryption;

/// <summary>
/// Brings a kernel to a <see cref="TunnelPlan"/>. The two guards come before the device and do not need it,
/// so every failure stops packets. Not thread-safe.
/// </summary>
internal sealed class TunnelApplier(TunnelRoutes routes, EncryptionState state)
{
    /// <summary>Only a queen's answer turns encryption off, never a lost file of settings.</summary>
    public static bool IsWanted(bool setting, bool isSettingHeard, bool wasOn) => setting || (wasOn && !isSettingHeard);

    /// <summary>Runs all steps, also after one has failed.</summary>
    /// <returns>The first failure of the guards or the device, and that of ending older flows. Each is null if there is none.</returns>
    public async Task<(string? OfTunnel, string? OfFlows)> ApplyAsync(ITunnelKernel kernel, TunnelPlan plan, CancellationToken cancellation)
    {
        IPAddress[] gateways = kernel.ListGateways();
        string? ofRoutes = Try(() => routes.Keep(kernel.Routing, plan, gateways));
        string? ofFilter = await TryAsync(() => kernel.KeepFilterAsync(plan, gateways, cancellation));
        state.IsUnguarded = ofRoutes is not null && ofFilter is not null;
        if (state.Ways?.SequenceEqual(plan.Ways) != true) state.Ways = plan.Ways;

        string? ofFlows = Try(() => kernel.EndOlderFlows(plan));
        string? ofDevice = await TryAsync(() => kernel.KeepDeviceAsync(plan, cancellation));

        // A new device has no routes yet.
        ofRoutes = Try(() => routes.Keep(kernel.Routing, plan, gateways));
        return (ofRoutes ?? ofFilter ?? ofDevice, ofFlows);
    }

    public async Task RemoveAsync(ITunnelKernel kernel)
    {
        await kernel.RemoveFilterAsync();
        kernel.RemoveDevice();
        routes.Remove(kernel.Routing);
    }

    public static async Task<string?> TryAsync(Func<Task> step)
    {
        try
        {
            await step();
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }

    private static string? Try(Action step)
    {
        try
        {
            step();
            return null;
        }
        catch (NetlinkException failure)
        {
            return $"the kernel refuses a change: {failure.Message}";
        }
    }
}
