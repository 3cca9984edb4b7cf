import type { Settings } from "./settings.ts";
import { findRow, settingNames } from "./table/settings-table.ts";
import { type Feature, featureStages, featureSwitch } from "./values/feature-gates.ts";

/** Whether a feature gate is on: by feature-gates, by the older setting that it replaces, or by default. */
export function isFeatureEnabled(settings: Settings, feature: Feature): boolean {
  const older = settingNames.find((name) => findRow(name).feature === feature);
  if (older !== undefined) return settings[older] === true;
  return featureSwitch(settings.featureGates, feature) ?? featureStages[feature] === "beta";
}

/** All gates, with their stages in etcd's spelling. */
export function listFeatures(settings: Settings): { name: string; stage: string; isEnabled: boolean }[] {
  const { AllAlpha = false, AllBeta = false } = settings.featureGates;
  return [
    { name: "AllAlpha", stage: "ALPHA", isEnabled: AllAlpha },
    { name: "AllBeta", stage: "BETA", isEnabled: AllBeta },
    ...Object.entries(featureStages).map(([name, stage]) => {
      return { name, stage: stage.toUpperCase(), isEnabled: isFeatureEnabled(settings, name as Feature) };
    }),
  ];
}
